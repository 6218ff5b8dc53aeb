using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Runtime;

/// <summary>
/// The part of an actor system that serves one log. The default log has the whole system. A space has top-level actors whose names share a
/// prefix, an event stream of its own, and a shorter life.
/// </summary>
internal sealed class LogScope
{
    private const char PrefixEnd = '~';

    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentDictionary<string, LogScope>> Open = [];

    private readonly string _prefix;
    private readonly ConcurrentStack<Action> _onStop = [];
    private readonly IActorRef _reaper = ActorRefs.Nobody;
    private volatile bool _isStopping;

    private LogScope(ActorSystem system, string? space, string prefix)
    {
        (System, Space, _prefix) = (system, space, prefix);
        Events = space is null ? system.EventStream : new EventStream(debug: false);
        WhenStopped = system.WhenTerminated;
        if (space is not null)
        {
            var ended = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            _reaper = system.ActorOf(Props.Create<Reaper>(ended));
            WhenStopped = EndAsync(ended.Task);
        }
    }

    public ActorSystem System { get; }

    /// <summary>The space's name; null for the default log.</summary>
    public string? Space { get; }

    /// <summary>Binds the requests of the application's code to this incarnation of the space; null for the default log.</summary>
    public SpaceBinding? Binding { get; private init; }

    /// <summary>Begins the IDs by which outside services recognize a repeated call, because two spaces can have the same names.</summary>
    public string KeyPrefix => Space is null ? "" : $"{Space}/";

    /// <summary>Reports the log's applied changes and leaders.</summary>
    public EventStream Events { get; }

    public ILoggingAdapter Log => Naming(System.Log);

    /// <summary>Completes when the actors have ended.</summary>
    public Task WhenStopped { get; }

    public static LogScope Of(ActorSystem system) => Open.GetOrCreateValue(system).GetOrAdd("", _ => new(system, null, ""));

    /// <summary>The scope in which an actor, or its ancestor, was started.</summary>
    public static LogScope Of(IActorContext context) =>
        context.Self.Path.Elements is [_, var top, ..]
        && Open.GetOrCreateValue(context.System).TryGetValue(top[..(top.IndexOf(PrefixEnd) + 1)], out var scope)
            ? scope
            : Of(context.System);

    public static ILoggingAdapter LoggerOf(IActorContext context) => Of(context).Naming(context.GetLogger());

    /// <summary>Begins a space's scope. An earlier one of the same group must have stopped.</summary>
    public static LogScope Begin(ActorSystem system, string space, Incarnation incarnation)
    {
        var prefix = $"space.{space}.{incarnation.Group:x}{PrefixEnd}";
        return Open.GetOrCreateValue(system)[prefix] = new(system, space, prefix) { Binding = new(space, incarnation) };
    }

    /// <summary>The path of a top-level actor, here or at another node, or of its descendant.</summary>
    public string PathOf(string name) => $"/user/{_prefix}{name}";

    public IActorRef ActorOf(Props props, string name)
    {
        var actor = System.ActorOf(Space is null ? props : ForgettableProps.Wrap(props, this), _prefix + name);
        if (Space is not null)
        {
            _reaper.Tell(actor, ActorRefs.NoSender);
            if (_isStopping)
            {
                System.Stop(actor);
            }
        }

        return actor;
    }

    public void OnStop(Action action) => (Space is null ? System.RegisterOnTermination : (Action<Action>)_onStop.Push)(action);

    /// <summary>Begins to stop the actors.</summary>
    public void Stop()
    {
        _isStopping = true;
        _reaper.Tell(Reaper.StopAll, ActorRefs.NoSender);
        if (Space is null)
        {
            System.Terminate();
        }
    }

    private ILoggingAdapter Naming(ILoggingAdapter log) => Space is null ? log : new SpaceLogger(log, Space);

    private async Task EndAsync(Task<bool> haveActorsEnded)
    {
        if (!await haveActorsEnded)
        {
            await System.WhenTerminated;
        }

        Open.GetOrCreateValue(System).TryRemove(new(_prefix, this));
        while (_onStop.TryPop(out var action))
        {
            action();
        }

        (System.Scheduler as SleepingScheduler)?.DropCancelled();
    }

    /// <summary>Stops a space's actors, and ends after the last one. Its result is false if the whole system stops it earlier.</summary>
    private sealed class Reaper(TaskCompletionSource<bool> ended) : UntypedActor
    {
        public static readonly object StopAll = new();

        private readonly List<IActorRef> _actors = [];
        private readonly List<IActorRef> _stillNamed = [];
        private bool _isStopping;

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case IActorRef actor:
                    _actors.Add(Context.Watch(actor));
                    break;
                case Terminated gone:
                    _actors.Remove(gone.ActorRef);
                    _stillNamed.Add(gone.ActorRef);
                    break;
                case ActorIdentity:
                    break;
                default:
                    _isStopping = true;
                    _actors.ForEach(Context.System.Stop);
                    break;
            }

            if (!_isStopping || _actors.Count > 0)
            {
                return;
            }

            // The guardian frees a name only when it handles the actor's end. The space's next scope needs the same names.
            var guardian = (ActorRefWithCell)Context.Parent;
            _stillNamed.RemoveAll(actor => !actor.Equals(guardian.GetSingleChild(actor.Path.Name)));
            if (_stillNamed.Count == 0)
            {
                Context.Stop(Self);
            }
            else
            {
                guardian.Tell(new Identify(null), Self);
            }
        }

        protected override void PostStop() => ended.SetResult(_isStopping && _actors.Count == 0);
    }
}
