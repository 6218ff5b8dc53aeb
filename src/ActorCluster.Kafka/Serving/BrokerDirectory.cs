using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Settings;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// The members that serve Kafka now. They are asked rather than read from the log, so an address can change with a restart, and a member
/// that is down is not offered to clients.
/// </summary>
internal sealed class BrokerDirectory(Replica replica)
{
    private const long FreshForMs = 1000;
    private const int HashedIds = 1 << 30;

    /// <summary>A member that is down takes longer to be found silent.</summary>
    private static readonly TimeSpan AnswersWithin = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<NodeId, HostPort> _addresses = [];
    private readonly Lock _gate = new();
    private (Task Asking, long BeganMs) _round = (Task.CompletedTask, long.MinValue);

    public int OwnId => IdOf(replica.Name);

    /// <summary>Every node takes every request. Clients are sent to the leader, which saves a hop.</summary>
    public async Task<(BrokerAddress[] All, BrokerAddress Leader)> FindAsync()
    {
        await AskIfOutdated();
        _addresses[replica.Name] = replica.Settings.Self.KafkaAdvertised!.Value;
        BrokerAddress[] all =
        [
            .. from each in _addresses
               where each.Key == replica.Name || replica.Members.Find(each.Key) is not null
               orderby IdOf(each.Key)
               select new BrokerAddress(IdOf(each.Key), each.Value.Host, each.Value.Port),
        ];
        return (all, Array.Find(all, each => each.Id == IdOf(replica.View.Member.Leader ?? replica.Name)) ?? all[0]);
    }

    /// <summary>The number in a name like n2; otherwise a hash of the name.</summary>
    public static int IdOf(NodeId member) => member.Name is ['n', >= '1' and <= '9', ..] && int.TryParse(member.Name[1..], out var number)
        ? number
        : Murmur2.Of(Encoding.UTF8.GetBytes(member.Name)) | HashedIds;

    private Task AskIfOutdated()
    {
        lock (_gate)
        {
            if (Environment.TickCount64 - FreshForMs > _round.BeganMs)
            {
                var others = replica.PeerCalls.Others.Select(AskAsync);
                _round = (Task.WhenAny(Task.WhenAll(others), Task.Delay(AnswersWithin)).Unwrap(), Environment.TickCount64);
            }

            return _round.Asking;
        }
    }

    private async Task AskAsync(NodeId member)
    {
        var (report, _) = await replica.PeerCalls.AskAsync(member, MemberReport.Question, default);
        if (HostPort.TryParse(report?.Kafka, out var address))
        {
            _addresses[member] = address;
        }
        else
        {
            _addresses.TryRemove(member, out _);
        }
    }
}
