using ActorCluster.Core.Shared;
using Akka.Actor;
using Akka.DistributedData;
using Akka.Event;
using Microsoft.Data.Sqlite;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Shared;

/// <summary>
/// /user/shared/data: carries out reads and writes of shared data. Akka.DistributedData's replicator keeps this node's copy, on the disk
/// too, and repairs what the nodes do not have in common. This actor asks the other members itself, because that package's answers do not
/// say how many nodes there were, and it knows only members that gossip has found.
/// </summary>
internal sealed class SharedActor : UntypedActor, IWithTimers
{
    /// <summary>How often other members are told that shared data are in use.</summary>
    private static readonly TimeSpan HelloInterval = TimeSpan.FromSeconds(3);

    /// <summary>Changes that no other node was asked to confirm go to the others together, after so long.</summary>
    private static readonly TimeSpan SpreadDelay = TimeSpan.FromMilliseconds(100);

    private readonly SharedParts _parts;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<long, SharedRequest> _waiting = [];
    private readonly SharedPeers _peers;
    private readonly Queue<SharedListing> _listings = new();
    private readonly CancellationTokenSource _stopped = new();
    private IActorRef _replicator = ActorRefs.Nobody;
    private IActorRef _pages = ActorRefs.Nobody;
    private HeldReads _reads = null!;
    private Writer _self;
    private long _lastRequest;
    private string? _failure;

    public SharedActor(SharedParts parts) => (_parts, _peers) = (parts, new SharedPeers(parts, Context));

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(SharedParts parts) => Akka.Actor.Props.Create(() => new SharedActor(parts));

    protected override void PreStart()
    {
        var system = (ExtendedActorSystem)Context.System;
        if (!SharedStore.IsUsedBy(system))
        {
            _failure = "akka.cluster.distributed-data.durable is set in this node's settings, and shared data need it";
            return;
        }

        bool isFilled;
        try
        {
            using var file = new SharedFile(_parts.File);
            (_self, isFilled) = (file.Begin(), file.IsFilled());
        }
        catch (SqliteException cause)
        {
            _failure = $"{_parts.File} cannot be used ({cause.Message}). {SharedFile.Remedy}";
            _parts.HasFailed = true;
            _log.Error(cause, "Shared data: {0}", _failure);
            return;
        }

        _replicator = Context.Watch(DistributedData.Get(system).Replicator);
        _pages = Context.ActorOf(SharedPagesActor.Props(_parts.File, _replicator), "pages");
        _reads = new HeldReads(_replicator, _parts.Settings.Requests.MaxWaiting);
        Timers.StartPeriodicTimer(nameof(SharedHello), new SharedHello(), TimeSpan.Zero, HelloInterval);
        if (isFilled)
        {
            _reads.Release();
        }
        else
        {
            _ = new SharedTransfer(_parts, system).FillAsync(_stopped.Token)
                .PipeTo(Self, success: () => new Filled(null), failure: cause => new Filled(cause));
        }
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _stopped.Dispose();
        foreach (var request in _waiting.Values)
        {
            request.TrySetException(new CommandFailedException(Failures.Stopping().Failure));
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SharedListing or SharedRequest or SharedPush or SharedPull or SharedFetch or SharedPage when _failure is not null:
                Refuse(message);
                break;
            case SharedRequest request:
                Begin(request);
                break;
            case SharedListing listing:
                List(listing);
                break;
            case GetKeysIdsResult keys:
                _listings.Dequeue().TrySetResult([.. keys.Keys.Where(SharedRequest.IsOwn)]);
                break;
            case SharedPush push:
                _replicator.Tell(SharedPeers.Merge(push, Sender));
                break;
            case SharedPull pull:
                _reads.Read(SharedPeers.Read(pull, Sender));
                break;
            case SharedFetch or SharedPage:
                _pages.Forward(message);
                break;
            case Filled { Failure: null }:
                _reads.Release();
                break;
            case Filled filled:
                _log.Error(filled.Failure, "Shared data: {0} cannot be filled", _parts.File);
                Stop("they could not be copied from the other members, which its log explains");
                break;
            case SharedReply reply:
                Count(reply);
                break;
            case IUpdateResponse or IGetResponse:
                Continue(message);
                break;
            case LookAgain again:
                IsHere(again.Request);
                break;
            case TimeIsOver over:
                End(over.Request);
                if (over.Request is { IsLate: true, Change: null })
                {
                    _replicator.Tell(OwnRead(over.Request)); // It may be held back. Now it shows what this node has.
                }

                break;
            case Spread:
                _peers.SpreadChanges();
                break;
            case SharedHello when Sender.Equals(Self) || Sender.IsNobody():
                _peers.TellAll(new SharedHello());
                break;
            case SharedHello when _failure is null && SharedPeers.IsOutsideGossip(Context.System, Sender.Path.Address):
                OfferTo(Sender);
                break;
            case SharedHello:
                // Another node uses shared data: this actor has started, which is all that it takes.
                break;
            case Offer offer:
                _peers.NextFor(offer.Peer, offer.Keys).ForEach(get => _replicator.Tell(get));
                break;
            case Terminated:
                Stop("it stops, or their store has failed, which its log explains");
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static Get OwnRead(SharedRequest request) => new(new SharedKey(request.Key), ReadLocal.Instance, request);

    private void List(SharedListing listing)
    {
        _listings.Enqueue(listing);
        _replicator.Tell(GetKeyIds.Instance);
    }

    /// <summary>The listing fails only if the replicator has stopped; then there is nothing to offer.</summary>
    private void OfferTo(IActorRef peer)
    {
        var listing = new SharedListing();
        List(listing);
        _ = listing.Task.PipeTo(Self, success: keys => new Offer(peer, keys), failure: _ => new Offer(peer, []));
    }

    private void Begin(SharedRequest request)
    {
        var most = _parts.Settings.Requests.MaxWaiting;
        if (_waiting.Count >= most)
        {
            request.TrySetException(SharedFailure.Of(
                Failure.Types.Code.TooManyRequests, $"{most} requests for shared data wait at this node (max-waiting): nothing was done; repeat it later"));
            return;
        }

        request.Id = ++_lastRequest;
        _waiting[request.Id] = request;
        Timers.StartSingleTimer(request.Id, new TimeIsOver(request), request.Within);
        var self = _self;
        if (request.Change is not null)
        {
            _replicator.Tell(new Update(new SharedKey(request.Key), WriteLocal.Instance, data => Apply((SharedReplica?)data), request));
        }
        else if (request.Level == SharedLevel.One)
        {
            _replicator.Tell(OwnRead(request));
        }
        else
        {
            _reads.Read(OwnRead(request));
        }

        // On the replicator's thread; its answer comes after it.
        SharedReplica Apply(SharedReplica? before) => SharedReplica.After(before, request.State = request.Change(before?.State, self));
    }

    /// <summary>The replicator has answered.</summary>
    private void Continue(object response)
    {
        switch (response)
        {
            case UpdateSuccess { Request: SharedRequest write }:
                IsHere(write);
                break;
            case GetSuccess { Request: SharedRequest { Task.IsCompleted: false } read } found:
                read.State = ((SharedReplica)found.Data).State;
                IsHere(read);
                break;
            case NotFound { Request: SharedRequest read }:
                IsHere(read);
                break;
            case ModifyFailure { Request: SharedRequest refused } failure:
                Forget(refused);
                refused.TrySetException(failure.Cause);
                break;
            case IUpdateFailure { Request: SharedRequest failed }:
                Forget(failed);
                failed.TrySetException(SharedFailure.Of(
                    Failure.Types.Code.OutcomeUnknown, "this node's disk has failed: the write may or may not spread to others; read before repeating it"));
                break;
            default:
                _peers.Answer(response);
                break;
        }
    }

    /// <summary>This node has done its part: the others follow.</summary>
    private void IsHere(SharedRequest request)
    {
        if (!_waiting.ContainsKey(request.Id))
        {
            return;
        }

        var lacksMembers = request.Level != SharedLevel.One && !_parts.KnowsMembers;
        if (lacksMembers && !request.IsLate)
        {
            var again = new LookAgain(request);
            Timers.StartSingleTimer(again, again, SpreadDelay);
            return;
        }

        request.Own = request.State;
        request.Members = Math.Max(lacksMembers ? 2 : 1, _parts.Members.Count);
        request.Nodes.Add(_parts.Settings.Name);
        if (request.IsReached || request.IsLate)
        {
            End(request);
            SpreadLater(request);
        }
        else
        {
            _peers.TellAll(request.Change is null
                ? new SharedPull(request.Id, request.Key)
                : new SharedPush(request.Id, request.Key, request.State!));
        }
    }

    private void Count(SharedReply reply)
    {
        if (!_waiting.TryGetValue(reply.Request, out var request))
        {
            return;
        }

        request.Nodes.Add(reply.By);
        if (reply.State is { } state)
        {
            request.State = request.State?.Merge(state) ?? state;
        }

        if (request.IsReached)
        {
            End(request);
        }
    }

    private void End(SharedRequest request)
    {
        if (request.Nodes.Count == 0)
        {
            // The disk has not answered yet: the request ends when it does.
            request.IsLate = true;
            return;
        }

        Forget(request);
        if (request.State is { } merged && !merged.Equals(request.Own))
        {
            // A later read of this node alone must not show less.
            _replicator.Tell(SharedPeers.Merge(request.Key, merged));
        }

        request.TrySetResult(true);
    }

    private void Forget(SharedRequest request)
    {
        _waiting.Remove(request.Id);
        Timers.Cancel(request.Id);
    }

    private void SpreadLater(SharedRequest request)
    {
        if (request.Change is null)
        {
            return;
        }

        _peers.NoteChange(request.Key, request.State!);
        if (!Timers.IsTimerActive(nameof(Spread)))
        {
            Timers.StartSingleTimer(nameof(Spread), new Spread(), SpreadDelay);
        }
    }

    private void Refuse(object message)
    {
        var failure = SharedFailure.Of(Failure.Types.Code.Unavailable, $"this node cannot use shared data: {_failure}");
        _ = message switch
        {
            SharedRequest request => request.TrySetException(failure),
            SharedListing listing => listing.TrySetException(failure),
            _ => false,
        };
    }

    private void Stop(string reason)
    {
        (_failure, _parts.HasFailed) = (reason, true);
        foreach (var request in _waiting.Values.ToList())
        {
            Forget(request);
            if (request.Change is null)
            {
                Refuse(request);
            }
            else
            {
                var text = $"this node cannot use shared data: {reason}; the write may or may not spread: read before repeating it";
                request.TrySetException(SharedFailure.Of(Failure.Types.Code.OutcomeUnknown, text));
            }
        }

        while (_listings.TryDequeue(out var listing))
        {
            Refuse(listing);
        }
    }

    private sealed record TimeIsOver(SharedRequest Request) : INoSerializationVerificationNeeded;

    private sealed record LookAgain(SharedRequest Request) : INoSerializationVerificationNeeded;

    private sealed record Offer(IActorRef Peer, IReadOnlyList<string> Keys) : INoSerializationVerificationNeeded;

    private sealed record Filled(Exception? Failure) : INoSerializationVerificationNeeded;

    private sealed record Spread;
}
