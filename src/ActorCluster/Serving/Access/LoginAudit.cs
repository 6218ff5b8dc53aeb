using System.Collections.Concurrent;
using ActorCluster.Audit;
using ActorCluster.Core.Audit;

namespace ActorCluster.Access;

/// <summary>Records a node's logins over all protocols. They go to the default space, which has the users. Thread-safe.</summary>
internal sealed class LoginAudit(AuditTrail trail, AuthView users, TimeProvider time)
{
    private const long RememberedMs = 3_600_000;
    private const int MaxRemembered = 10_000;

    private readonly ConcurrentDictionary<(string User, object? Address, string Protocol), long> _recordedAtMs = [];

    /// <summary>A password, a certificate or a provider's token comes with every request. The first in an hour counts as a login.</summary>
    /// <param name="login">The verified user.</param>
    /// <param name="address">Is formatted only for a record.</param>
    /// <param name="protocol">The request's protocol.</param>
    public void NoteUse(Login login, object? address, string protocol)
    {
        if (!_recordedAtMs.TryGetValue((login.User, address, protocol), out var atMs) || time.NowMs - atMs >= RememberedMs)
        {
            NoteLogin(login, address, protocol);
        }
    }

    public void NoteLogin(Login login, object? address, string protocol)
    {
        if (_recordedAtMs.Count >= MaxRemembered)
        {
            _recordedAtMs.Clear();
        }

        _recordedAtMs[(login.User, address, protocol)] = time.NowMs;
        trail.AddThrottled(trail.Create(CallerOf(login, address, protocol), new(AuditedChange.Login), AuditOutcome.Succeeded));
    }

    /// <summary>The claimed name is recorded only if a user has it.</summary>
    public void NoteDenial(string? claimed, object? address, string protocol, string request, string reason)
    {
        var user = claimed is null || users.Current.State.Users.ContainsKey(claimed) ? claimed : AuditCaller.UnknownUser;
        var caller = CallerOf(login: null, address, protocol) with { User = user ?? AuditCaller.Anonymous };
        trail.AddThrottled(trail.Create(caller, new(AuditedChange.Login, request), AuditOutcome.Denied, reason));
    }

    public static AuditCaller CallerOf(Login? login, object? address, string protocol)
    {
        var plain = address is System.Net.IPAddress { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : address;
        return new(login?.User ?? AuditCaller.Anonymous, $"{plain}", protocol) { Name = login?.Name ?? "" };
    }
}
