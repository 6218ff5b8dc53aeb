using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Snapshots;
using ActorCluster.Upkeep;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// Damages snapshots, event files and journals, and fills disks, at several nodes at once. One good copy of the state always remains.
/// </summary>
internal sealed class SeededDamage(SeededCluster cluster)
{
    private const string Topic = "large";

    private readonly Random _random = cluster.Loop.Random;
    private (TimeSpan Until, bool Value) _isRepaired;

    public SeededRejoin Rejoin { get; } = new(cluster);

    /// <summary>How often a majority's journals were damaged at once.</summary>
    public int MajoritiesStruck { get; private set; }

    public int EventFilesStruck { get; private set; }

    /// <summary>As <see cref="IsHealthy"/>, which is too slow to ask after each turn.</summary>
    public bool IsRepaired =>
        (_isRepaired = cluster.Loop.Now < _isRepaired.Until ? _isRepaired : (cluster.Loop.Now + TimeSpan.FromSeconds(1), IsHealthy)).Value;

    private bool AreAllVoters => cluster.Members.Agreed is { IsJoint: false } agreed
        && cluster.Nodes.All(node => !node.HasWrongData && !node.Disk.IsDamaged && agreed.IsVoter(node.Name));

    /// <summary>Whether all nodes vote and run, none knows of damage, and each could start from its newest snapshot.</summary>
    private bool IsHealthy =>
        AreAllVoters && cluster.Nodes.All(node => node.Running is { Replica.View.Damage.Problem: null } && HasIntactFiles(node));

    /// <summary>Publishes enough for an event file on each node.</summary>
    public async Task PublishAsync()
    {
        for (var published = 0; published < 4;)
        {
            await cluster.Loop.Delay(TimeSpan.FromMilliseconds(_random.Next(10, 200)));
            if (cluster.AnyUp()?.Running is { } node)
            {
                var data = new byte[300 << 10];
                new Random(_random.Next()).NextBytes(data);
                var publish = new Publish(Topic, [new NewEvent("", "", data)]);
                var answer = await cluster.Loop.Within(node.Replica.TopicService.PublishAsync(publish, default), TimeSpan.FromSeconds(1));
                published += answer is { Failure: null } ? 1 : 0;
            }
        }
    }

    public async Task CheckEventsAsync()
    {
        var query = new EventsQuery(Topic, Offset.First, int.MaxValue, int.MaxValue);
        foreach (var node in cluster.Nodes)
        {
            var before = ((EventsResult)cluster.Checks.Model.Ask(query).Result!).Events.Count;
            var read = await ReadWhenCaughtUpAsync(node, query);
            var expected = ((EventsResult)cluster.Checks.Model.Ask(query).Result!).Events;
            Demand.That(
                read.Events.Count >= before
                    && read.Events.Zip(expected).All(each => each.First.Data.Span.SequenceEqual(each.Second.Data.Span)),
                $"{node.Name} has other events than the log says");
        }
    }

    /// <summary>A node that has refused snapshots while it was damaged lags until the leader's next offer, which backs off.</summary>
    private async Task<EventsResult> ReadWhenCaughtUpAsync(SeededNode node, EventsQuery query)
    {
        while (true)
        {
            try
            {
                return (EventsResult)(await node.Running!.ReadAsync(query, Consistency.Linearizable, default)).Result!;
            }
            catch (ReadUnavailableException cause) when (!cause.IsOfDisk)
            {
                cluster.Loop.Trace.Say($"{node.Name} cannot answer yet: {cause.Message}");
                await cluster.Loop.Delay(TimeSpan.FromMilliseconds(100));
            }
        }
    }

    /// <summary>Spares one node, and the snapshots that are newer than that node's with their event files.</summary>
    public void DamageFiles(Action<SeededNode> crash)
    {
        if (!AreAllVoters || cluster.AnyUp() is not { Running.Replica.View.Member.Snapshot: var kept } spared || !HasIntactFiles(spared))
        {
            return;
        }

        foreach (var node in cluster.Nodes.Where(node => node != spared && _random.Next(4) > 0))
        {
            var files = new SnapshotFiles(node.Snapshots);
            List<string> events = files.List().All(id => id.Last.Index <= kept) && kept.Value > 0
                ? [.. node.Snapshots.Names().Where(name => name.EndsWith(EventFile.Suffix) && _random.Next(2) == 0)]
                : [];
            var snapshots = files.List().Where(id => id.Last.Index <= kept && _random.Next(events.Count > 0 ? 2 : 8) > 0);
            foreach (var name in snapshots.Select(id => Path.GetFileName(files.PathOf(id))).Concat(events))
            {
                node.DamagedFiles.Add(name);
                cluster.Loop.Trace.Say(node.Name.Name, $"{name}: {node.Snapshots.Damage(name, _random)}");
            }

            EventFilesStruck += events.Count;
            if (_random.Next(3) > 0)
            {
                crash(node);
            }
        }
    }

    /// <summary>A node may lose all its data by this, so the others must have good copies.</summary>
    public void DamageJournals()
    {
        if (!IsHealthy || cluster.Nodes.Any(node => node.Running!.Replica.View.Counts is null))
        {
            return;
        }

        // After a power failure, damage to the last second's records cannot be told from a torn write.
        var damage = new SeededJournalDamage(cluster, node =>
        {
            node.Crash(mayLosePower: false);
            cluster.StartLater(node);
        });
        if (_random.Next(3) == 0)
        {
            damage.StrikeWithPromises(cluster.AnyUp()!);
        }
        else if (damage.StrikeSeveral() > cluster.Nodes.Count / 2)
        {
            MajoritiesStruck++;
        }
    }

    public void FillDisks()
    {
        foreach (var node in cluster.Nodes.Where(_ => _random.Next(3) > 0))
        {
            SetFull(node, true);
            cluster.Loop.After(TimeSpan.FromMilliseconds(_random.Next(50, 1500)), () => SetFull(node, false));
        }
    }

    /// <summary>A scrub without pauses completes at once.</summary>
    private static bool HasIntactFiles(SeededNode node) =>
        new Scrub(node.Snapshots, _ => Task.CompletedTask).RunAsync(node.Running!.Replica.View.Member.Snapshot).Result is [];

    private void SetFull(SeededNode node, bool isFull)
    {
        cluster.Loop.Trace.Say(node.Name.Name, isFull ? "the disk is full" : "the disk has room");
        node.Disk.IsFull = node.Snapshots.IsFull = isFull;
    }
}
