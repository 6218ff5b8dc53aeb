using ActorCluster.Core.Shared;
using Akka.Actor;
using Akka.DistributedData;
using Akka.Event;
using Microsoft.Data.Sqlite;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Shared;

/// <summary>
/// /user/shared/data: serves this node's users and the other members from this node's copy of the shared data. The replicator of
/// Akka.DistributedData keeps that copy, on the disk too, and repairs what the nodes do not have in common.
/// </summary>
internal sealed class SharedActor : UntypedActor, IWithTimers
{
    /// <summary>How often other members are told that shared data are in use.</summary>
    private static readonly TimeSpan HelloInterval = TimeSpan.FromSeconds(3);

    private readonly SharedParts _parts;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly SharedPeers _peers;
    private readonly Queue<SharedListing> _listings = new();

    /// <summary>Reads that wait until this node's copy counts.</summary>
    private readonly Queue<Get> _held = new();
    private readonly CancellationTokenSource _stopped = new();
    private IActorRef _replicator = ActorRefs.Nobody;
    private IActorRef _pages = ActorRefs.Nobody;
    private PendingSharedRequests? _requests;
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

        Writer self;
        try
        {
            if (_parts is { IsMissing: true, KnowsMembers: true, HasOtherMembers: false }
                && !_parts.AdmitLoss($"{_parts.File} lacks all writes of shared data"))
            {
                _failure = $"{_parts.File} was deleted or emptied";
                return;
            }

            if (_parts.IsMissing)
            {
                _log.Error("{0} was deleted or emptied. Writes that no other member has are lost.", _parts.File);
                SharedRepair.RecordLoss(_parts);
            }
            else if (SharedRepair.PutAsideIfDamaged(_parts))
            {
                _log.Error("{0} was damaged. It is now {1}, and the other members fill a new one.", _parts.File, _parts.DamagedFile);
            }

            using var file = new SharedFile(_parts.File);
            (self, _parts.IsFilled) = (file.Begin(), file.IsFilled());
            SharedRepair.RecordUse(_parts);
            if (file.WasGreeted())
            {
                _parts.WasGreeted = true;
            }
        }
        catch (Exception cause) when (cause is SqliteException or IOException or UnauthorizedAccessException)
        {
            _failure = $"{_parts.File} cannot be used ({cause.Message}). {SharedFile.Remedy}";
            _parts.HasFailed = true;
            _log.Error(cause, "Shared data: {0}", _failure);
            return;
        }

        _replicator = Context.Watch(DistributedData.Get(system).Replicator);
        _pages = Context.ActorOf(SharedPagesActor.Props(_parts.File, _replicator), "pages");
        _requests = new PendingSharedRequests(_parts, self, _replicator, _peers, Timers);
        Timers.StartPeriodicTimer(nameof(SharedHello), new SharedHello(), TimeSpan.Zero, HelloInterval);
        if (!_parts.IsFilled)
        {
            _ = new SharedTransfer(_parts, system).FillAsync(_stopped.Token)
                .PipeTo(Self, success: () => new Filled(null), failure: cause => new Filled(cause));
        }
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _stopped.Dispose();
        _peers.SpreadChanges(); // A removed node never comes back to pass them on.
        _requests?.FailAll(_ => new CommandFailedException(Failures.Stopping().Failure));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SharedListing or SharedRequest or SharedPush or SharedPull or SharedFetch or SharedPage when _failure is not null:
                Refuse(message);
                break;
            case SharedRequest request:
                _requests!.Begin(request);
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
                _held.Enqueue(SharedPeers.Read(pull, Sender));
                ReadHeld();
                break;
            case SharedFetch or SharedPage:
                _pages.Forward(message);
                break;
            case Filled { Failure: null }:
                _parts.IsFilled = true;
                ReadHeld();
                break;
            case Filled filled:
                _log.Error(filled.Failure, "Shared data: {0} cannot be filled", _parts.File);
                Stop("they could not be copied from the other members, which its log explains");
                break;
            case SharedReply reply:
                _requests?.Count(reply);
                break;
            case IUpdateResponse or IGetResponse:
                _requests!.Continue(message);
                break;
            case PendingSharedRequests.Due due:
                due.Run();
                break;
            case SharedHello:
                Greet();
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

    private void Greet()
    {
        if (Sender.Equals(Self) || Sender.IsNobody())
        {
            if (_parts.Counts)
            {
                _peers.TellAll(new SharedHello());
            }

            return;
        }

        if (_failure is null && SharedPeers.IsOutsideGossip(Context.System, Sender.Path.Address))
        {
            OfferTo(Sender);
        }
    }

    /// <summary>If too many wait, the oldest is dropped, and its asker counts without this node.</summary>
    private void ReadHeld()
    {
        while (_parts.Counts && _held.TryDequeue(out var read))
        {
            _replicator.Tell(read);
        }

        if (_held.Count > _parts.Settings.Requests.MaxWaiting)
        {
            _held.Dequeue();
        }
    }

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
        var text = $"this node cannot use shared data: {reason}";
        _requests!.FailAll(request => request.Change is null
            ? SharedFailure.Of(Failure.Types.Code.Unavailable, text)
            : SharedFailure.Of(Failure.Types.Code.OutcomeUnknown, $"{text}; the write may or may not spread: read before repeating it"));
        while (_listings.TryDequeue(out var listing))
        {
            Refuse(listing);
        }
    }

    private sealed record Offer(IActorRef Peer, IReadOnlyList<string> Keys) : INoSerializationVerificationNeeded;

    private sealed record Filled(Exception? Failure) : INoSerializationVerificationNeeded;
}
