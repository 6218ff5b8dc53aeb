using System.Runtime.CompilerServices;
using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;
using Akka.TestKit.Xunit2;
using Google.Protobuf;
using Xunit;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>A spec with three members, each embedded in a process of its own.</summary>
/// <param name="settings">HOCON on top of what names the members.</param>
public abstract class MembersSpec(string settings = "") : MultiProcessSpec
{
    private static readonly TimeSpan RequestPatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan GossipPatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan GossipInterval = TimeSpan.FromMilliseconds(50);
    private static readonly RangeQuery Everything =
        new(KvTranslation.ToCore(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }));

    private string _members = "";
    private ClusterNode? _node;
    private TestKit? _kit;

    protected static IReadOnlyList<string> Members { get; } = ["n1", "n2", "n3"];

    /// <summary>This process's member.</summary>
    protected ClusterNode Member => _node ?? throw new InvalidOperationException($"{Role} has not started its member");

    /// <summary>Akka.NET's test kit in the member's actor system.</summary>
    protected TestKit Kit => _kit ?? throw new InvalidOperationException($"{Role} has not started its member");

    protected Task InEachMemberAsync(Func<Task> part, [CallerMemberName] string method = "") =>
        InEachProcessAsync(Members, part, method: method);

    /// <summary>One process chooses all ports, so that they are different.</summary>
    protected async Task ChoosePortsAsync()
    {
        var own = Role == Members[0] ? ClusterLayout.OnFreePorts(Members.Count, Folder, null).Settings : "";
        if (Role == Members[0])
        {
            NewCluster.PermitIfEmpty(Path.Combine(Folder, "data"));
        }

        _members = (await ExchangeAsync("ports chosen", own))[Members[0]];
    }

    /// <param name="lookup">Asks other members at their clients' addresses; null: they cannot be asked.</param>
    private protected void StartMember(MemberLookup? lookup = null)
    {
        var config = ConfigurationFactory.ParseString($"actorcluster.data-directory = {ConfigFile.Quote(Path.Combine(Folder, "data"))}")
            .WithFallback(ConfigurationFactory.ParseString(settings))
            .WithFallback(ConfigurationFactory.ParseString(_members));
        _node = ClusterNode.Start(config, new NodeId(Role), lookup);
        _kit = new TestKit(_node.System);
    }

    /// <summary>Waits until gossip knows exactly so many members, all of them up, and hears so many.</summary>
    protected Task AwaitGossipAsync(int members, int heard) => Kit.AwaitAssertAsync(
        () =>
        {
            var state = Akka.Cluster.Cluster.Get(Member.System).State;
            var areUp = state.Members.All(member => member.Status == MemberStatus.Up);
            Assert.True(
                areUp && state.Members.Count == members && state.Unreachable.Count == members - heard,
                $"{Role} knows in gossip: {string.Join(", ", state.Members)}; unreachable are {string.Join(", ", state.Unreachable)}");
        },
        GossipPatience,
        GossipInterval);

    /// <summary>Waits until all processes are here, and says which of them has the leader.</summary>
    protected async Task<string> FindLeaderAsync(string barrier)
    {
        // An election may lie between the looks of two processes. All get the same answers, so all look again.
        for (var look = 1; ; look++)
        {
            await Eventually.HoldsAsync("a leader is known", () => Task.FromResult(Member.Replica.View.Member.Leader is not null));
            var roles = await ExchangeAsync($"{barrier} {look}", Member.Replica.View.Member.Leader?.Name ?? "");
            if (roles.Values.Distinct().ToList() is [var leader] && roles.ContainsKey(leader))
            {
                return leader;
            }

            Assert.True(look < 10_000, $"the processes do not agree on a leader: {string.Join(", ", roles)}");
        }
    }

    /// <summary>Cuts, or mends, the links of one member with all others.</summary>
    protected async Task SetLinksAsync(string barrier, string of, Direction direction, ThrottleMode mode)
    {
        var provider = (IRemoteActorRefProvider)((ExtendedActorSystem)Member.System).Provider;
        var addresses = await ExchangeAsync($"{barrier}: addresses known", provider.DefaultAddress.ToString());
        if (Role == of)
        {
            foreach (var other in addresses.Where(member => member.Key != Role))
            {
                Assert.True(await provider.Transport.ManagementCommand(new SetThrottle(Address.Parse(other.Value), direction, mode)));
            }
        }

        await EnterBarrierAsync(barrier);
    }

    protected async Task WriteAsync(string key)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key) }.ToByteArray();
        using var patience = new CancellationTokenSource(RequestPatience);
        while ((await Member.ExecuteAsync(CommandBytes.Put(put), patience.Token)).Failure is not null)
        {
            patience.Token.ThrowIfCancellationRequested();
        }
    }

    /// <summary>All keys, by a linearizable read that is repeated until it is answered.</summary>
    protected async Task<IReadOnlyList<string>> ReadAsync()
    {
        using var patience = new CancellationTokenSource(RequestPatience);
        while (true)
        {
            try
            {
                return await ReadOnceAsync(patience.Token);
            }
            catch (ReadUnavailableException)
            {
                patience.Token.ThrowIfCancellationRequested();
            }
        }
    }

    /// <exception cref="ReadUnavailableException">The member cannot confirm a read now.</exception>
    protected async Task<IReadOnlyList<string>> ReadOnceAsync(CancellationToken cancellation)
    {
        var answer = await Member.ReadAsync(Everything, Consistency.Linearizable, cancellation);
        return [.. ((RangeQueryResult)answer.Result!).Range.KeyValues.Select(kv => Encoding.UTF8.GetString(kv.Key.Span))];
    }
}
