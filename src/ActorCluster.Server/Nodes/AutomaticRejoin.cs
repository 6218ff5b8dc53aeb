using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Settings;
using Serilog;

namespace ActorCluster.Server.Nodes;

/// <summary>
/// Does what <c>member repair</c> does, for a node that has stopped over a damaged journal. It may have forgotten votes and acknowledged
/// entries, so it returns as a new member, which a majority of the others must admit.
/// </summary>
internal static class AutomaticRejoin
{
    /// <summary>Returns whether the node can start again, with an empty folder.</summary>
    public static async Task<bool> TryAsync(NodeSettings settings, Task stopped)
    {
        var others = settings.Members.Where(member => member.Name != settings.Name).Select(member => member.Client).Union(settings.Join);
        if (!settings.Repair.IsAutomatic || !settings.Journal.IsFile || !others.Any())
        {
            return false;
        }

        try
        {
            using var folder = OfflineDataDirectory.Take(settings);
            var admission = MemberRepair.AdmitAgainAsync(settings, [.. others.Select(client => $"{client}")], LoginOf(settings), default);
            if ((await Task.WhenAny(admission, stopped) == stopped ? "the node is stopping" : (await admission).Item1) is { } obstacle)
            {
                Log.Warning("{Node} cannot rejoin as a new member: {Reason}", settings.Name, obstacle);
                return false;
            }

            // The log's file is in the folder.
            await Log.CloseAndFlushAsync();
            var aside = folder.PutAside(DateTimeOffset.UtcNow);
            await Stdio.Error.WriteLineAsync($"warning: {settings.Name} rejoins as a new member. Its damaged data is in {aside}");
            return true;
        }
        catch (Exception cause) when (cause is ActorClusterException or CallFailedException or IOException or UnauthorizedAccessException
            or FormatException or SettingsException)
        {
            await Stdio.Error.WriteLineAsync($"warning: {settings.Name} cannot rejoin as a new member: {cause.Message}");
            return false;
        }
    }

    private static Credentials LoginOf(NodeSettings settings)
    {
        var user = Environment.GetEnvironmentVariable(Credentials.UserVariable)?.Split(':', 2);
        var password = user is [_, var given] ? given : Environment.GetEnvironmentVariable(Credentials.PasswordVariable);
        return new(settings.Tls.Clients?.Handshakes(), user?[0], user is null ? null : password);
    }
}
