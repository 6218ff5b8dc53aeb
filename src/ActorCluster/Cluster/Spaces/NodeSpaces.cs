using ActorCluster.Background;
using ActorCluster.Contracts;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Replication;
using Akka.Actor;

namespace ActorCluster.Spaces;

/// <summary>A node's part in the spaces. It composes the other classes here and gives them their ticks, while there are spaces.</summary>
internal sealed class NodeSpaces
{
    private const int BeatMs = 1000;

    /// <summary>While a space is created or moved.</summary>
    private const int BusyTickMs = 100;

    private readonly RunningTask _ticking;
    private readonly RunningTask _balancing;
    private long _beatDueMs;

    public NodeSpaces(Replica root)
    {
        Root = root;
        Plan = new(root);
        Pauses = new(() => root.Log.NowMs, () => Plan.ReadAsync(Consistency.Linearizable));
        Courier = new(this);
        Beats = new(root, Courier);
        Access = new(this);
        Seeds = new(this);
        Backups = new(root.Settings, Seeds);
        Relay = new(Courier, Access.ServeAsync, root.Environment.Random);
        Replicas = new(this);
        Starter = new(this);
        _ticking = root.Background.Add(new("the care of the spaces", TaskRole.Replica, TickAsync));
        _balancing = root.Background.Add(new("the placing of spaces", TaskRole.Leader, new Balancer(root, Plan, Beats).RunAsync));
        var reading = root.Background.Add(new("the reading of the spaces' plan", TaskRole.Replica, ReadPlanAsync));
        root.Background.Add(BackgroundTask.Once("the confirming of the spaces' plan", TaskRole.ServingReplica, reading.Wake));
        root.Background.On<PlanChanged>(_ => reading.Wake());
        root.Background.On<StateReplaced>(_ => reading.Wake());
    }

    public Replica Root { get; }

    public PlanView Plan { get; }

    public PauseWatch Pauses { get; }

    public Courier Courier { get; }

    public NodeBeats Beats { get; }

    public Relay Relay { get; }

    public SpaceAccess Access { get; }

    public LocalReplicas Replicas { get; }

    public ReplicaStart Starter { get; }

    public SpaceBackups Backups { get; }

    public SeedFiles Seeds { get; }

    public IEnumerable<Replica> Awake => Replicas.All.Select(hosted => hosted.Replica).OfType<Replica>();

    /// <summary>Called when the node has stopped. Completes when all replicas have closed their files.</summary>
    public async Task EndAsync()
    {
        await _ticking.WhenEnded;
        Relay.AbortWith(_ => true);
        await Replicas.RetireAllAsync();
    }

    /// <summary>Sends the next beat at once, so that the other replicas of a space wake too.</summary>
    public void Announce()
    {
        Volatile.Write(ref _beatDueMs, 0);
        _ticking.Wake();
    }

    /// <summary>Takes the items of <see cref="Parcel"/>s, one at a time.</summary>
    public void Receive(NodeId from, ParcelItem item, IActorRef sender)
    {
        switch (item.Kind)
        {
            case ParcelKind.Envelope:
                Replicas.Find((ulong)item.Id)?.Replica?.Log.Requests.Role?.Tell(item.Envelope!, sender);
                break;
            case ParcelKind.Beat:
                var isNew = !Beats.IsUp(from);
                if (Beats.Take(from, item.Bytes).Wanted.Any(group => Replicas.Find(group) is { Replica: null }) || isNew)
                {
                    _ticking.Wake();
                }

                break;
            case ParcelKind.Reset:
                Relay.AbortWith(peer => peer == from);
                break;
            default:
                Relay.Take(from, item);
                break;
        }
    }

    private Task<NextRun> TickAsync(CancellationToken cancellation)
    {
        Replicas.Tick(cancellation);
        var plan = Plan.Current;
        if (plan.Spaces.Count > 0 && OwnBeat() is var beat
            && (Root.Log.NowMs + BusyTickMs >= Volatile.Read(ref _beatDueMs) || !beat.HasRolesOf(Beats.Of(Root.Name))))
        {
            Volatile.Write(ref _beatDueMs, Root.Log.NowMs + BeatMs);
            Beats.Send(beat);
        }

        Relay.AbortWith(peer => peer != Root.Name && !Beats.IsUp(peer) && Beats.IsComplete);
        if (plan is { Spaces: [], Draining: [] } && Replicas.IsClean)
        {
            return Task.FromResult(NextRun.WhenWoken);
        }

        Pauses.CheckAsync().Observe("the check for a pause", Root.Scope.Log);
        _balancing.Wake();
        var isBusy = plan.Spaces.Any(space => space.Layout.Stage != SpaceStage.Settled);
        return Task.FromResult(NextRun.After(TimeSpan.FromMilliseconds(isBusy ? BusyTickMs : BeatMs)));
    }

    private NodeBeat OwnBeat()
    {
        var view = Root.View;
        var beat = new NodeBeat(
            Root.Settings.Spaces.Zone, Root.Control.IsAside, view.KafkaAddress, view.Machine.Applied.Index.Value, [], [])
        {
            Held = [],
            IsPlanConfirmed = Replicas.FollowsConfirmedPlan,
        };
        foreach (var hosted in Replicas.All)
        {
            beat.Held[hosted.Space.Layout.Group] = hosted.Applied;
            if (hosted.IsWanted)
            {
                beat.Wanted.Add(hosted.Space.Layout.Group);
            }

            if (hosted.Report is { } report)
            {
                beat.Replicas[hosted.Space.Layout.Group] = report;
            }
            else if (hosted.Bytes is { } bytes)
            {
                beat.SleptBytes[hosted.Space.Layout.Group] = bytes;
            }
        }

        return beat;
    }

    private async Task<NextRun> ReadPlanAsync(CancellationToken cancellation)
    {
        await Plan.ReadAsync(Consistency.Local, cancellation);
        _ticking.Wake();
        Seeds.Tidy();
        return NextRun.WhenWoken;
    }
}
