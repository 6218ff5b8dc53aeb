using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Spaces;
using ActorCluster.Hocon;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using Akka.Configuration;
using Google.Protobuf;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// Four seeded nodes with two spaces of three replicas. Clients write to both while nodes crash, the network splits, and a member is
/// drained. Then the spaces fall asleep, and are woken again. What must hold:
/// <list type="number">
/// <item>A linearizable read finds every write that was acknowledged before it began.</item>
/// <item>No replica has a write that was refused, or that was sent to another space.</item>
/// <item>After the faults every space settles without the drained member, and all its replicas have the same keys.</item>
/// </list>
/// </summary>
internal sealed class SeededSpaces : IDisposable
{
    private static readonly string[] Names = ["a", "b"];
    private static readonly TimeSpan FaultsLast = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SettlesWithin = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-");
    private readonly Dictionary<string, HashSet<string>> _acknowledged = Names.ToDictionary(name => name, _ => new HashSet<string>());
    private readonly HashSet<string> _refused = [];
    private readonly SeededLoop _loop;
    private readonly SeededNetwork _network;
    private readonly List<SeededNode> _nodes;
    private bool _isCalm;

    public SeededSpaces(Random random, SeededTrace trace, bool disksLie = false)
    {
        var profile = SeededProfile.Draw(SeededScenario.LeaderCrash, random);
        _loop = new SeededLoop(random, trace);
        _network = new SeededNetwork(_loop) { Profile = profile.Network };
        NodeId[] members = [new("n1"), new("n2"), new("n3"), new("n4")];
        _nodes = [.. members.Select(name => new SeededNode(_loop, _network, Deployment(members), name, Lookup) { Repairs = true })];
        _nodes.ForEach(node => node.Disk.Profile = profile.Disk with { Lies = disksLie });
    }

    public int Written => _acknowledged.Values.Sum(keys => keys.Count);

    private IEnumerable<LocalNode> Up => _nodes.Where(node => node.IsUp).Select(node => node.Running!.Replica.Node);

    /// <exception cref="SeededFailure">A promise was broken.</exception>
    public void Play()
    {
        _nodes.ForEach(node => node.Start());
        foreach (var name in Names)
        {
            Change(new CreateSpace(name, ReplicaCount: 3, QuotaBytes: 0, MaxSpaces: 10), plan => plan.Find(name) is not null);
        }

        Await("the spaces serve", () => IsSettled(without: null));
        Array.ForEach(Names, name => _loop.Begin(() => RunClientAsync(name)));
        _loop.Begin(StrikeAsync);
        _loop.Run(() => false, FaultsLast / 2);
        var drained = _nodes[_loop.Random.Next(_nodes.Count)].Name;
        Change(new SetDraining(drained.Name, IsDraining: true), plan => plan.Draining.Contains(drained));
        _loop.Run(() => false, FaultsLast / 2);

        _isCalm = true;
        _network.Heal();
        _nodes.FindAll(node => !node.IsUp).ForEach(node => node.Start());
        Await("the spaces have left the drained member", () => IsSettled(without: drained));
        Await("the spaces sleep", () => Up.All(local => local.HostedSpaces.All.All(hosted => hosted.Replica is null)));
        Array.ForEach(Names, CompareReplicas);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static HostedSpace? ReplicaOf(LocalNode local, string name) =>
        local.Plan.Current.Find(name) is { } space && local.Plan.IsServed(space.Layout) ? local.SpaceAccess.LocalOf(space) : null;

    private static async Task<T?> CallAsync<T>(SpaceAccess access, HostedSpace replica, Func<Replica, Task<T>> call) where T : class
    {
        try
        {
            using var use = await access.UseAsync(replica);
            return await call(use.Replica);
        }
        catch (ReadUnavailableException)
        {
            return null;
        }
    }

    private static async Task<List<string>> KeysAsync(Replica replica)
    {
        var all = new RangeQuery(new ReadRange(new KeyRange(new byte[1], new byte[1])));
        var answer = await replica.ReadAsync(all, Consistency.Linearizable, CancellationToken.None);
        return [.. ((RangeQueryResult)answer.Result!).Range.KeyValues.Select(found => Encoding.UTF8.GetString(found.Key.Span))];
    }

    private static string Member(NodeId name) => $$"""{{name}} { client = "{{name}}:1", http = "{{name}}:2", remoting = "{{name}}:3" }""";

    private Config Deployment(NodeId[] names) => ConfigurationFactory.ParseString($$"""
        actorcluster {
          cluster-name = "seeded"
          data-directory = {{HoconWriter.Quote(_folder.FullName)}}
          insecure = on
          members { {{string.Join("\n", names.Select(Member))}} }
          log.level = WARNING
          requests.timeout = 2s
          snapshot { entries = 32, bytes = 1MiB }
          raft.compaction.tail-entries = 2
          raft.hold.max-bytes = 8KiB
          store.engine = memory
          spaces.sleep-after = 1s
        }
        """);

    private KnownCluster Lookup() => Up.Select(local => new KnownCluster(local.Default.Members, local.Default.ClusterId)).First();

    private bool IsSettled(NodeId? without) => Up.All(local => Names.All(name =>
        local.Plan.Current.Find(name)?.Layout is { Stage: SpaceStage.Settled } layout && layout.All.All(seat => seat.Node != without)));

    /// <summary>Looks at a condition ten times a simulated second.</summary>
    private void Await(string what, Func<bool> holds)
    {
        for (var end = _loop.Now + SettlesWithin; !holds(); _loop.Run(() => false, TimeSpan.FromMilliseconds(100)))
        {
            Demand.That(_loop.Now < end, $"not within {SettlesWithin}: {what}; {Describe()}");
        }
    }

    private string Describe() => string.Join("\n", Up.Select(local => string.Join("; ", local.HostedSpaces.All
        .Select(each => $"{local.Default.Name} {each.Space.Name} {each.Space.Layout.Stage}, wanted {each.IsWanted}, {each.Report}")
        .Concat(local.Default.Status().Warnings))));

    private void Change(SpaceOperation change, Func<SpacePlan, bool> isDone)
    {
        Task sent = Task.CompletedTask;
        Await($"{change}", () =>
        {
            _loop.Begin(async () =>
            {
                if (sent.IsCompleted && Up.ToList() is [_, ..] up && up[_loop.Random.Next(up.Count)] is var at && !isDone(at.Plan.Current))
                {
                    var command = CommandBytes.Of(at.Default.System.Scheduler.Now, SpaceKinds.ToWire(change));
                    await (sent = _loop.Within(at.Default.ExecuteAsync(command, CancellationToken.None), CallTimeout));
                }
            });
            return Up.Any(local => isDone(local.Plan.Current));
        });
    }

    private async Task RunClientAsync(string name)
    {
        for (var number = 1; !_isCalm; number++)
        {
            await _loop.Delay(TimeSpan.FromMilliseconds(_loop.Random.Next(1, 100)));
            var holders = _nodes.FindAll(node => node.IsUp && ReplicaOf(node.Running!.Replica.Node, name) is not null);
            if (holders.Count > 0 && holders[_loop.Random.Next(holders.Count)] is var node)
            {
                await (_loop.Random.Next(4) > 0 ? WriteAsync(node, name, $"{name}/{number}") : ReadAsync(node, name));
            }
        }
    }

    /// <summary>The call runs in the node's process, so that a replica which it wakes ends with that process.</summary>
    private Task<T?> CallAsync<T>(SeededNode node, string name, Func<Replica, Task<T>> call) where T : class
    {
        var result = new TaskCompletionSource<T?>();
        var replica = ReplicaOf(node.Running!.Replica.Node, name)!;
        var access = node.Running.Replica.Node.SpaceAccess;
        node.Process!.Context.Post(async _ => result.SetResult(await CallAsync(access, replica, call)), null);
        return _loop.Within(result.Task, CallTimeout);
    }

    private async Task WriteAsync(SeededNode node, string name, string key)
    {
        var put = new ActorCluster.Machine.Wire.Operation { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key) } };
        var command = CommandBytes.Of(SeededScheduler.NowIn(_loop), put);
        var answer = await CallAsync(node, name, replica => replica.ExecuteAsync(command, CancellationToken.None));
        if (answer is { Failure: null })
        {
            _acknowledged[name].Add(key);
        }
        else if (answer?.Failure.Code == Code.Unavailable)
        {
            _refused.Add(key);
        }
    }

    private async Task<List<string>?> ReadAsync(SeededNode node, string name)
    {
        var expected = _acknowledged[name].ToList();
        var keys = await CallAsync(node, name, KeysAsync);
        var lost = keys is null ? [] : expected.Except(keys).ToList();
        var wrong = keys?.FindAll(key => _refused.Contains(key) || !key.StartsWith($"{name}/", StringComparison.Ordinal)) ?? [];
        Demand.That(lost.Count == 0, $"space {name} at {node.Name} lacks {string.Join(' ', lost)}");
        Demand.That(wrong.Count == 0, $"space {name} at {node.Name} has {string.Join(' ', wrong)}");
        return keys;
    }

    private void CompareReplicas(string name)
    {
        List<List<string>> found = [];
        var holders = _nodes.FindAll(node => ReplicaOf(node.Running!.Replica.Node, name) is not null);
        _loop.Begin(async () =>
        {
            while (found.Count < holders.Count)
            {
                found.AddRange(await ReadAsync(holders[found.Count], name) is { } keys ? [keys] : Array.Empty<List<string>>());
            }
        });
        Await($"space {name} wakes", () => found.Count == holders.Count);
        Demand.That(found.Count == 3 && found.All(found[0].SequenceEqual), $"the {found.Count} replicas of space {name} differ");
    }

    private async Task StrikeAsync()
    {
        while (!_isCalm)
        {
            var node = _nodes[_loop.Random.Next(_nodes.Count)];
            switch (_loop.Random.Next(6))
            {
                case 0:
                    _nodes.ForEach(each => each.Crash());
                    break;
                case 1 or 2:
                    node.Crash();
                    break;
                case 3:
                    _nodes.ForEach(other => _network.Cut(node.Name.Name, other.Name.Name));
                    _nodes.ForEach(other => _network.Cut(other.Name.Name, node.Name.Name));
                    break;
            }

            await _loop.Delay(TimeSpan.FromMilliseconds(_loop.Random.Next(10, 1500)));
            _network.Heal();
            _nodes.FindAll(each => !each.IsUp).ForEach(each => each.Start());
            await _loop.Delay(TimeSpan.FromMilliseconds(_loop.Random.Next(10, 2500)));
        }
    }
}
