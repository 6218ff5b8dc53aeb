using System.Diagnostics;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Consumers;

/// <summary>
/// One member of a group, which rejoins after any failure. It asks only for as many events as it can start at once, so no event waits here
/// while another process is idle, and a stop has no prefetched events to drain. A commit brings its slot's <see cref="NextEvent"/>.
/// </summary>
internal sealed class TopicConsumer(ConsumerDefinition definition, HostCluster cluster, IServiceProvider services, ConsumerLog log)
{
    private static readonly Backoff Pauses = new(BatchRules.RetryPause, TimeSpan.FromSeconds(5));
    private static readonly TimeSpan RepeatErrorAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    private readonly ITopicsClient _topics = cluster.Api.Topics;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _aborting = new();
    private Task _running = Task.CompletedTask;
    private int _failures;
    private volatile WorkProblem? _problem;
    private long _loggedAt;
    private long _deliveries;
    private volatile bool _hasJoined;

    public ConsumerDefinition Definition => definition;

    public string Member => Dispatcher.Member;

    public int CanceledHandlers => Dispatcher.CanceledHandlers;

    public HandlerSlots Slots { get; private init; } = new(definition.Options.Concurrency);

    /// <inheritdoc cref="TopicConsumerOptions.From"/>
    public TopicStart From { get; init; } = definition.Options.From ?? TopicStart.First;

    public long Deliveries => Interlocked.Read(ref _deliveries);

    /// <summary>Why the consumer receives no events; null if it does.</summary>
    public string? Problem => _problem?.Text;

    /// <inheritdoc cref="Problem"/>
    public WorkProblem? Failure => _problem;

    /// <summary>Whether the cluster has ever accepted it.</summary>
    public bool HasJoined => _hasJoined;

    /// <summary>Null unless the host is a named service, and its cluster is no mock.</summary>
    public GroupOwnership? Ownership { get; private init; } =
        cluster.Client is { } client && services.GetService<ServiceClaims>() is { } claims
            ? new(client.Calls, definition, claims, log)
            : null;

    private EventDispatcher Dispatcher { get; init; } =
        new(definition, services, log, cluster.Client?.Calls.Time ?? TimeProvider.System, cluster.Client?.Calls.Skipping);

    private TimeProvider Time => cluster.Client?.Calls.PollingTime ?? TimeProvider.System;

    private ConsumerFilter Filter => field ??= new(definition, cluster.Client?.OwnTopics, Member, log);

    public bool IsRunning => !_running.IsCompleted;

    public void Start() => _running = Task.Run(RunAsync);

    /// <summary>The same member, which can start after this one has stopped.</summary>
    public TopicConsumer Successor() => new(definition, cluster, services, log)
    {
        From = From,
        Slots = Slots,
        Dispatcher = Dispatcher,
        Ownership = Ownership,
        _hasJoined = _hasJoined,
    };

    /// <summary>Whether the group has events to do. The first call sets up the group, without joining it.</summary>
    public async Task<bool> HasWorkAsync(CancellationToken cancellation)
    {
        if (!_hasJoined && !IsRunning)
        {
            using var stopping = cancellation.Register(Abort);
            await PrepareAsync().ConfigureAwait(false);
        }

        // Without a group the consumer must run, to create it or to report that it was deleted.
        var group = await GetGroupAsync(cancellation).ConfigureAwait(false);
        if (group is not null && !IsRunning)
        {
            _hasJoined = true;
        }

        return Slots.Count > 0 || group is null || group.Lag > group.BlockedKeys + group.Waiting;
    }

    /// <summary>Starts no further handler, gives the running ones their time, and leaves the group.</summary>
    public async Task StopAsync(CancellationToken hostTimeout)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(definition.Options.StopTimeout, hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Abort();
        await _running.WaitAsync(2 * BatchRules.LeaveWithin, hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Slots.Count is > 0 and var count)
        {
            log.Abandoned(count);
        }
    }

    /// <summary>Why the consumer is not healthy; null if it is.</summary>
    public async Task<WorkProblem?> CheckAsync(CancellationToken cancellation)
    {
        if ((_problem ?? (CanceledHandlers > 0 ? new(ProblemCause.Work, "a canceled handler has not returned") : null)) is { } known)
        {
            return known;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(StatusTimeout);
        try
        {
            var group = _hasJoined ? await GetGroupAsync(timeout.Token).ConfigureAwait(false) : null;
            return group is null ? null : ProblemIn(group);
        }
        catch (ActorClusterException failure)
        {
            return WorkProblem.Of(failure, otherwise: ProblemCause.Work);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new(ProblemCause.Cluster, "the cluster has not reported the group's status in time");
        }
    }

    /// <summary>Cancels the handlers without waiting for their callbacks, which may block.</summary>
    public void Abort() => _ = Task.WhenAll(_stopping.CancelAsync(), _aborting.CancelAsync());

    private WorkProblem? ProblemIn(GroupSummary group)
    {
        var obstacle = Dispatcher.Obstacle;
        if (Dispatcher.Progress.StallOf(group, obstacle?.Text) is { } stall)
        {
            return new(obstacle?.Cause ?? ProblemCause.Work, stall);
        }

        return Filter.ProblemIn(group) is { } dropping ? new(ProblemCause.Work, dropping) : null;
    }

    private async Task RunAsync()
    {
        Activity.Current = null;
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await PrepareAsync().ConfigureAwait(false);
                await ReceiveAsync().ConfigureAwait(false);
            }
            catch (Exception cause) when (_stopping.IsCancellationRequested && cause is OperationCanceledException)
            {
                break;
            }
            catch (Exception cause)
            {
                Report(WorkProblem.Of(cause, otherwise: ProblemCause.Setup), cause);
            }

            // Joining again takes back the events of running handlers, so these get the chance to finish first.
            await Slots.WhenEmptyAsync().WaitAsync(definition.Options.StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(Pauses.After(++_failures), Time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Slots.WhenEmptyAsync().ConfigureAwait(false);
    }

    /// <summary>A handler that can never work takes no event: it would turn the whole topic into dead letters.</summary>
    private async Task PrepareAsync()
    {
        if (Ownership is not null && await Ownership.ClaimAsync(_stopping.Token).ConfigureAwait(false) is { } refusal)
        {
            throw new NameRefusedException(refusal) { IsTakeover = Ownership.HasClaimed };
        }

        if (_hasJoined)
        {
            await Filter.DeclareAsync(_stopping.Token).ConfigureAwait(false);
            return;
        }

        await definition.EnsureServicesAsync(services).ConfigureAwait(false);
        foreach (var type in definition.Methods.Classes)
        {
            cluster.Client?.Calls.Values.Check(type);
        }

        await ConfigureAsync().ConfigureAwait(false);
        if (await GetGroupAsync(_stopping.Token).ConfigureAwait(false) is { } configured)
        {
            Filter.WarnAbout(configured);
        }
    }

    private async Task ConfigureAsync()
    {
        var (topic, group, options, _) = definition;
        var stored = await GetGroupAsync(_stopping.Token).ConfigureAwait(false);
        if (stored is not null)
        {
            // This comes first, or the other members would take the stored filter for an operator's, and follow it.
            await Filter.DeclareAsync(_stopping.Token).ConfigureAwait(false);
        }

        if (options.Group is { } given)
        {
            var settings = given with { BlockKey = given.BlockKey ?? true, Filter = given.Filter is null ? null : Filter.Own };
            await _topics.ConfigureGroupAsync(topic, group, settings, From, _stopping.Token).ConfigureAwait(false);
        }
        else if (stored is not { Options.BlockKey: true })
        {
            // This update keeps an operator's other settings, and needs no more permissions than receiving does.
            await _topics.UpdateGroupAsync(topic, group, new() { BlockKey = true }, From, _stopping.Token).ConfigureAwait(false);
        }

        if (stored is null)
        {
            await Filter.DeclareAsync(_stopping.Token).ConfigureAwait(false);
        }
    }

    private Task<GroupSummary?> GetGroupAsync(CancellationToken cancellation) =>
        _topics.GetGroupAsync(definition.Topic, definition.Group, cancellation);

    private async Task<bool> GroupExistsAsync() =>
        (await _topics.ListGroupsAsync(definition.Topic, _stopping.Token).ConfigureAwait(false))
            .Any(each => each.Group == definition.Group);

    private async Task ReceiveAsync()
    {
        // Leaving hands the held events to other members, so a stop ends the enumeration only after the handlers.
        using var leave = new CancellationTokenSource();
        var events = (await JoinAsync().ConfigureAwait(false)).GetAsyncEnumerator(leave.Token);
        var next = Task.FromResult(true);
        using var declared = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        var ended = declared.Token;
        var declaring = Filter.KeepDeclaredAsync(ended);
        var owning = Ownership?.CancelOnRefusalAsync(declared) ?? Task.CompletedTask;
        try
        {
            while (true)
            {
                await Slots.WhenFreeAsync().WaitAsync(ended).ConfigureAwait(false);
                _stopping.Token.ThrowIfCancellationRequested();
                next = events.MoveNextAsync().AsTask();
                if (!await next.WaitAsync(ended).ConfigureAwait(false))
                {
                    return;
                }

                if (Admit(events.Current))
                {
                    Slots.Start(events.Current, (received, earlier) => HandleAsync(received, earlier, ended));
                }
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested && !_stopping.IsCancellationRequested)
        {
            // Another service has taken the group over. The next attempt to join reports that.
        }
        finally
        {
            await declared.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(declaring, owning).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_stopping.IsCancellationRequested)
            {
                await Slots.WhenEmptyAsync().ConfigureAwait(false);
            }

            await leave.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await events.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <returns>False if the event needs no handler, and is acknowledged.</returns>
    private bool Admit(ReceivedEvent received)
    {
        Interlocked.Increment(ref _deliveries);
        if (definition.Methods is DeclaredMethods declared && declared.PassesOver(received))
        {
            received.Acknowledge();
            return false;
        }

        return true;
    }

    /// <returns>The event that the handler's commit has brought. A decorator must see each event, so it gets none that way.</returns>
    private async Task<ReceivedEvent?> HandleAsync(ReceivedEvent received, Task earlier, CancellationToken ended)
    {
        var next = _topics is TopicsClient ? new NextEvent(Slots, HasEnded) : null;
        await DispatchAsync(received, earlier, next).ConfigureAwait(false);
        try
        {
            var brought = next is null ? null : await next.TakeAsync(received, _aborting.Token).ConfigureAwait(false);
            return brought is not null && Admit(brought) ? brought : null;
        }
        catch (OperationCanceledException) when (_aborting.IsCancellationRequested)
        {
            return null; // Leaving the group gives the event back.
        }
        catch (Exception cause) when (cause is ActorClusterException or ObjectDisposedException)
        {
            log.CannotReceive(cause.Message, cause);
            return null;
        }

        // A linked token learns of a stop a moment later.
        bool HasEnded() => _stopping.IsCancellationRequested || ended.IsCancellationRequested;
    }

    /// <summary>Binds the handler's requests to the incarnation of the space that has delivered the event.</summary>
    private Task DispatchAsync(ReceivedEvent received, Task earlier, NextEvent? next)
    {
        var binding = (received.Batch.Calls as GroupCalls)?.Cluster.Binding;
        using var scope = binding?.Incarnation is null ? null : SpaceScope.Activate(new(SpaceScope.Current, binding));
        return Dispatcher.DispatchAsync(received, earlier, next, _aborting.Token);
    }

    /// <summary>A group that was deleted under this consumer stays deleted: a new one would handle the whole topic again.</summary>
    private async Task<IAsyncEnumerable<ReceivedEvent>> JoinAsync()
    {
        if (_topics is TopicsClient client)
        {
            var calls = new GroupCalls(client.Calls.Bound(), definition.Topic, definition.Group, Member)
            {
                OnePerKey = true,
                MayCreate = false,
            };
            return new GroupReceiver(calls, client.Calls.Time, () => Slots.Free) { Answered = Answered, IsConcurrent = true }
                .ReceiveAsync(CancellationToken.None);
        }

        // A decorator has only the public calls. With one event in each response, a key's events do not overlap either.
        if (!await GroupExistsAsync().ConfigureAwait(false))
        {
            throw new InvalidOperationException($"topic '{definition.Topic}' has no group '{definition.Group}'");
        }

        Answered(hasLeader: true, generation: 0);
        return _topics.ReceiveAsync(definition.Topic, definition.Group, maxEvents: 1, Member);
    }

    private void Answered(bool hasLeader, long generation)
    {
        Filter.Answered(generation);
        if (!hasLeader)
        {
            Report(new(ProblemCause.Cluster, "the cluster has no leader"), null);
            return;
        }

        _hasJoined = true;
        _failures = 0;
        if (_problem is not null)
        {
            _problem = null;
            log.Recovered();
        }
    }

    private void Report(WorkProblem problem, Exception? cause)
    {
        if (_problem is null || Time.GetElapsedTime(_loggedAt) > RepeatErrorAfter)
        {
            _loggedAt = Time.GetTimestamp();
            log.CannotReceive(problem.Text, cause);
        }

        _problem = problem;
    }
}
