using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Health;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Peers;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// The members that serve Kafka now. They are asked rather than read from the log, so an address can change with a restart, and a member
/// that is down gets no share. Until a member has responded, it is listed at the address in this node's settings.
/// </summary>
internal sealed class BrokerDirectory(
    ReplicaGroup group, NodeView view, IPeerCalls peers, IReadOnlyList<MemberSettings> configured, ILoggingAdapter logger)
{
    private const long FreshForMs = 1000;
    private const int HashedIds = 1 << 30;

    /// <summary>
    /// A silent member stays listed through a restart, because clients forget a broker that one response leaves out. It does not stay
    /// for ever, because clients ask every listed broker for its groups, and fail if one is down.
    /// </summary>
    private const long ListedForMs = 60_000;

    /// <summary>How long the first request waits for a member whose address is unknown. The nodes may still be connecting.</summary>
    private const long FirstAnswerWithinMs = 3000;

    /// <summary>A member that is catching up gets no clients until it is within so many entries.</summary>
    private const long MaxLagEntries = 10_000;

    /// <summary>How long a request waits for a member that was silent last time.</summary>
    private static readonly TimeSpan AnswersWithin = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<NodeId, Sighting> _seen = [];
    private readonly HashSet<NodeId> _asked = [];
    private readonly Lock _gate = new();
    private (Task Asking, long BeganMs) _round = (Task.CompletedTask, long.MinValue);

    public string ClusterId => $"{group.ClusterId:x16}";

    /// <summary>How many times a healthy broker has failed.</summary>
    public int Failures { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public async Task<Brokers> FindAsync(long maxAgeMs = FreshForMs)
    {
        await AskIfOutdated(maxAgeMs);
        var members = group.Members;
        lock (_gate)
        {
            var seen = _seen.Where(each => each.Key == group.Self || members.Find(each.Key) is not null).OrderBy(each => IdOf(each.Key));
            BrokerAddress[] all = [.. seen.Select(each => each.Value.Broker)];
            BrokerAddress[] live = [.. from each in seen where each.Value.SilentSinceMs is null select each.Value.Broker];
            BrokerAddress[] healthy = [.. from each in seen where each.Value.KeepsUp && members.IsVoter(each.Key) select each.Value.Broker];
            var controller = seen.Where(each => each.Value.SilentSinceMs is null)
                .MinBy(each => each.Key == group.Leader ? 0 : 1).Value.Broker;
            return new(all, live, [.. members.Voters.Select(IdOf).Order()], healthy is [] ? [controller] : healthy, controller.Id);
        }
    }

    public async Task<bool> IsControllerAsync() => (await FindAsync()).Controller == IdOf(group.Self);

    /// <summary>Keeps <see cref="Failures"/> up to date, without waiting.</summary>
    public void Watch() => AskIfOutdated(FreshForMs);

    /// <summary>The number in a name like n2; otherwise a hash of the name.</summary>
    public static int IdOf(NodeId member) => member.Name is ['n', >= '1' and <= '9', ..] && int.TryParse(member.Name[1..], out var number)
        ? number
        : Murmur2.Of(Encoding.UTF8.GetBytes(member.Name)) | HashedIds;

    private Task AskIfOutdated(long maxAgeMs)
    {
        lock (_gate)
        {
            if (_round.Asking.IsCompleted && Environment.TickCount64 - maxAgeMs > _round.BeganMs)
            {
                _round = (AskAllAsync(), Environment.TickCount64);
                _round.Asking.Observe("the search for Kafka brokers", logger);
            }

            return _round.Asking;
        }
    }

    /// <summary>Begins under the lock. It waits in full for a member that answered last time, which may just have frozen.</summary>
    private Task AskAllAsync()
    {
        var appliedBefore = _seen.Values.Select(each => each.Applied).DefaultIfEmpty().Max();
        Note(group.Self, ConfiguredAddressOf(group.Self)!.Value, view.Machine.Applied.Index.Value, appliedBefore);
        var briefly = Task.Delay(AnswersWithin);
        return Task.WhenAll(peers.Others.Select(AskOneAsync));

        Task AskOneAsync(NodeId member)
        {
            if (_asked.Add(member))
            {
                if (ConfiguredAddressOf(member) is not { } address)
                {
                    return DiscoverAsync(member, appliedBefore);
                }

                _seen[member] = new(new(IdOf(member), address.Host, address.Port), Applied: 0, KeepsUp: false, Environment.TickCount64);
            }

            Task asking = AskAsync(member, appliedBefore);
            return _seen.GetValueOrDefault(member) is { SilentSinceMs: null } ? asking : Task.WhenAny(asking, briefly).Unwrap();
        }
    }

    private HostPort? ConfiguredAddressOf(NodeId member) => configured.FirstOrDefault(each => each.Name == member)?.KafkaAdvertised;

    private async Task DiscoverAsync(NodeId member, long appliedBefore)
    {
        var untilMs = Environment.TickCount64 + FirstAnswerWithinMs;
        while (!await AskAsync(member, appliedBefore) && Environment.TickCount64 < untilMs)
        {
            await Task.Delay(AnswersWithin);
        }
    }

    /// <returns>Whether the member has responded. One that is starting or stopping responds without an address.</returns>
    private async Task<bool> AskAsync(NodeId member, long appliedBefore)
    {
        var (report, _) = await peers.AskAsync(member, MemberReport.Question, default);
        lock (_gate)
        {
            if (report is not null && HostPort.TryParse(report.Kafka, out var address))
            {
                Note(member, address, report.Applied, appliedBefore);
            }
            else if (_seen.Remove(member, out var last))
            {
                Failures += last.KeepsUp ? 1 : 0;
                var sinceMs = last.SilentSinceMs ?? Environment.TickCount64;
                if (Environment.TickCount64 - sinceMs < ListedForMs)
                {
                    _seen[member] = last with { KeepsUp = false, SilentSinceMs = sinceMs };
                }
            }
        }

        return report is not null;
    }

    /// <summary>A member keeps up if it has applied all that any member had in the round before, or is close and advancing.</summary>
    private void Note(NodeId member, HostPort address, long applied, long appliedBefore)
    {
        var last = _seen.GetValueOrDefault(member);
        var keepsUp = applied >= appliedBefore || (applied > last?.Applied && appliedBefore - applied <= MaxLagEntries);
        _seen[member] = new(new(IdOf(member), address.Host, address.Port), applied, keepsUp);
        Failures += last is { KeepsUp: true } && !keepsUp ? 1 : 0;
    }

    private sealed record Sighting(BrokerAddress Broker, long Applied, bool KeepsUp, long? SilentSinceMs = null);
}
