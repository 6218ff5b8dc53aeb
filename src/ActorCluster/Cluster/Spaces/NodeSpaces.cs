using System.Threading.Channels;
using ActorCluster.Contracts;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using ActorCluster.Replication;
using Akka.Actor;

namespace ActorCluster.Spaces;

/// <summary>A node's part in the spaces. It composes the other classes here and gives them their ticks, while there are spaces.</summary>
internal sealed class NodeSpaces : IParcelReceiver
{
    private const int BeatMs = 1000;

    /// <summary>While a space is created or moved.</summary>
    private const int BusyTickMs = 100;

    private readonly Channel<bool> _kicks = Channel.CreateBounded<bool>(1);
    private readonly Chore _reading;
    private readonly Chore _balancing;
    private readonly Chore _forwarding;
    private readonly Balancer _balancer;
    private volatile bool _isPlanOutdated = true;
    private long _beatDueMs;

    public NodeSpaces(Replica root)
    {
        var log = root.System.Log;
        (Root, Plan, Courier) = (root, new(root), new(root, this));
        (Beats, Access, Backups) = (new(root, Courier), new(this), new(root.Settings));
        (Relay, Replicas, Starter) = (new(Courier, Access.ServeAsync), new(this), new(this));
        (_reading, _balancing, _forwarding) = (new("Reading the spaces", log), new("Placing spaces", log), new("Forwarding", log));
        _balancer = new(root, Plan, Beats);
    }

    public Replica Root { get; }

    public PlanView Plan { get; }

    public Courier Courier { get; }

    public NodeBeats Beats { get; }

    public Relay Relay { get; }

    public SpaceAccess Access { get; }

    public LocalReplicas Replicas { get; }

    public ReplicaStart Starter { get; }

    public SpaceBackups Backups { get; }

    public IEnumerable<Replica> Awake => Replicas.All.Select(replica => replica.Node).OfType<Replica>();

    /// <summary>Completes when the node has stopped, and all replicas have closed their files.</summary>
    public Task WhenEnded { get; private set; } = Task.CompletedTask;

    public void Start()
    {
        Courier.Start();
        var listener = Root.System.ActorOf(Props.Create<Listener>(this));
        foreach (var type in new[] { typeof(PlanChanged), typeof(StateReplaced), typeof(LeadershipChanged), typeof(ForwardsChanged) })
        {
            Root.Scope.Events.Subscribe(listener, type);
        }

        Root.Scope.OnStop(() => _kicks.Writer.TryComplete());
        _ = Root.WhenServing.ContinueWith(_ => Reread(), TaskScheduler.Default);
        WhenEnded = Task.Run(RunAsync);
    }

    /// <summary>Sends the next beat at once, so that the other replicas of a space wake too.</summary>
    public void Announce()
    {
        Volatile.Write(ref _beatDueMs, 0);
        _kicks.Writer.TryWrite(true);
    }

    public IEnumerable<string> Warnings(bool withCauses) => SpaceHealth.Warnings(this, withCauses);

    public string? ObjectionToRemoval(NodeId member) => SpaceHealth.ObjectionToRemoval(this, member);

    void IParcelReceiver.Receive(NodeId from, ParcelItem item, IActorRef sender)
    {
        switch (item.Kind)
        {
            case ParcelKind.Envelope:
                Replicas.Find((ulong)item.Id)?.Node?.Log.Requests.Role?.Tell(item.Envelope!, sender);
                break;
            case ParcelKind.Beat:
                var isNew = !Beats.IsUp(from);
                if (Beats.Take(from, item.Bytes).Wanted.Any(group => Replicas.Find(group) is { Node: null }) || isNew)
                {
                    _kicks.Writer.TryWrite(true);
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

    void IParcelReceiver.Broken(NodeId peer) => Relay.AbortWith(other => other == peer);

    private void Reread()
    {
        _isPlanOutdated = true;
        _kicks.Writer.TryWrite(true);
    }

    private async Task RunAsync()
    {
        var ticking = new Chore("Looking after the spaces", Root.System.Log);
        using var timer = new Timer(_ => _kicks.Writer.TryWrite(true), null, 0, Timeout.Infinite);
        await foreach (var _ in _kicks.Reader.ReadAllAsync())
        {
            ticking.Begin(TickAsync);
            await ticking.Running;
            var plan = Plan.Current;
            var isIdle = plan is { Spaces: [], Draining: [] } && !_isPlanOutdated && Replicas.IsClean && !Root.Forwarders.HasRules;
            var isBusy = _isPlanOutdated || plan.Spaces.Any(space => space.Layout.Stage != SpaceStage.Settled);
            timer.Change(isIdle && _reading.Running.IsCompleted ? Timeout.Infinite : isBusy ? BusyTickMs : BeatMs, Timeout.Infinite);
        }

        Relay.AbortWith(_ => true);
        await Replicas.RetireAllAsync();
    }

    private Task TickAsync()
    {
        if (_isPlanOutdated)
        {
            _reading.Begin(ReadPlanAsync);
        }

        Replicas.Tick();
        if (Plan.Current.Spaces.Count > 0 && OwnBeat() is var beat
            && (Environment.TickCount64 + BusyTickMs >= Volatile.Read(ref _beatDueMs) || !beat.HasRolesOf(Beats.Of(Root.Name))))
        {
            Volatile.Write(ref _beatDueMs, Environment.TickCount64 + BeatMs);
            Beats.Send(beat);
        }

        Relay.AbortWith(peer => peer != Root.Name && !Beats.IsUp(peer) && Beats.IsComplete);
        if (Plan.Current is not { Spaces: [], Draining: [] })
        {
            _balancing.Begin(_balancer.RunOnceAsync);
        }

        if (Plan.IsConfirmed)
        {
            _forwarding.Begin(() => Root.Forwarders.FollowAsync(this));
        }

        return Task.CompletedTask;
    }

    private NodeBeat OwnBeat()
    {
        var view = Root.View;
        var beat = new NodeBeat(Root.Settings.Spaces.Zone, Root.IsAside, view.KafkaAddress, view.Machine.Applied.Index.Value, [], []);
        foreach (var replica in Replicas.All)
        {
            if (replica.IsWanted)
            {
                beat.Wanted.Add(replica.Space.Layout.Group);
            }

            if (replica.Report is { } report)
            {
                beat.Replicas[replica.Space.Layout.Group] = report;
            }
            else if (replica.Bytes is { } bytes)
            {
                beat.SleptBytes[replica.Space.Layout.Group] = bytes;
            }
        }

        return beat;
    }

    private async Task ReadPlanAsync()
    {
        _isPlanOutdated = false;
        try
        {
            await Plan.ReadAsync(Consistency.Local);
        }
        catch
        {
            _isPlanOutdated = true;
            throw;
        }

        _kicks.Writer.TryWrite(true);
    }

    private sealed class Listener(NodeSpaces spaces) : UntypedActor
    {
        protected override void OnReceive(object message) => spaces.Reread();
    }
}
