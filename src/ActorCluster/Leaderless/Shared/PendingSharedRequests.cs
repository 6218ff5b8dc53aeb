using ActorCluster.Client.Values;
using ActorCluster.Core.Shared;
using Akka.Actor;
using Akka.DistributedData;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Shared;

/// <summary>
/// The reads and writes of this node's users, each first at this node and then at as many others as its level needs. Runs within
/// <see cref="SharedActor"/>. It asks the members itself, because the answers of Akka.DistributedData do not say how many nodes there
/// were, and that package knows only members that gossip has found.
/// </summary>
internal sealed class PendingSharedRequests(SharedParts parts, Writer self, IActorRef replicator, SharedPeers peers, ITimerScheduler timers)
{
    /// <summary>Changes that no other node was asked to confirm go to the others together, after so long.</summary>
    private static readonly TimeSpan SpreadDelay = TimeSpan.FromMilliseconds(100);
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(1000, 4000);

    private readonly Dictionary<long, SharedRequest> _waiting = [];
    private long _lastRequest;

    public void Begin(SharedRequest request)
    {
        var most = parts.Settings.Requests.MaxWaiting;
        if (_waiting.Count >= most)
        {
            request.TrySetException(SharedFailure.Of(
                Failure.Types.Code.TooManyRequests,
                $"{most} requests for shared data wait at this node (max-waiting): nothing was done; repeat it later"));
            return;
        }

        request.Id = ++_lastRequest;
        _waiting[request.Id] = request;
        timers.StartSingleTimer(request.Id, new Due(() => End(request)), request.Within);
        replicator.Tell(request.Change is { } change
            ? new Update(new SharedKey(request.Key), WriteLocal.Instance, data => Apply((SharedReplica?)data), request)
            : new Get(new SharedKey(request.Key), ReadLocal.Instance, request));

        // On the replicator's thread; its answer comes after it.
        SharedReplica Apply(SharedReplica? before) => SharedReplica.After(before, request.State = change(before?.State, self));
    }

    /// <summary>The replicator has answered.</summary>
    public void Continue(object response)
    {
        switch (response)
        {
            case UpdateSuccess { Request: SharedRequest write }:
                IsHere(write);
                break;
            case GetSuccess { Request: SharedRequest read } found:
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
                    Failure.Types.Code.OutcomeUnknown,
                    "this node's disk has failed: the write may or may not spread to others; read before repeating it"));
                break;
            default:
                peers.Answer(response);
                break;
        }
    }

    public void Count(SharedReply reply)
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

    /// <summary>Ends all that wait.</summary>
    public void FailAll(Func<SharedRequest, Exception> failureOf)
    {
        foreach (var request in _waiting.Values.ToList())
        {
            Forget(request);
            request.TrySetException(failureOf(request));
        }
    }

    /// <summary>This node has done its part: the others follow.</summary>
    private void IsHere(SharedRequest request)
    {
        if (!_waiting.ContainsKey(request.Id))
        {
            return;
        }

        var lacksMembers = request.Level != SharedLevel.One && !parts.KnowsMembers;
        if (lacksMembers && !request.IsLate)
        {
            timers.StartSingleTimer(request, new Due(() => IsHere(request)), SpreadDelay);
            return;
        }

        request.Own = request.State;
        request.Members = Math.Max(lacksMembers ? 2 : 1, parts.Members.Count);
        CountSelf(request);
        if (request.IsReached || request.IsLate)
        {
            End(request);
            SpreadLater(request);
        }
        else
        {
            Ask(request, attempt: 1);
        }
    }

    /// <summary>A message is lost if its member is away, so those that have not answered are asked again.</summary>
    private void Ask(SharedRequest request, int attempt)
    {
        peers.TellAll(
            request.Change is null ? new SharedPull(request.Id, request.Key) : new SharedPush(request.Id, request.Key, request.State!),
            except: request.Nodes);
        timers.StartSingleTimer(request, new Due(() => Ask(request, attempt + 1)), Pauses.After(attempt));
    }

    private void CountSelf(SharedRequest request)
    {
        var isOwnRead = request is { Change: null, Level: SharedLevel.One };
        if (!isOwnRead && parts.IsOutside)
        {
            return; // This node may be about to end for good: only members can confirm a write.
        }

        if (isOwnRead || request.Change is not null || parts.Counts)
        {
            request.Nodes.Add(parts.Settings.Name);
        }
        else
        {
            peers.TellSelf(new SharedPull(request.Id, request.Key)); // It is answered once this node's copy counts.
        }
    }

    private void End(SharedRequest request)
    {
        if (request.Members == 0)
        {
            // The disk has not answered yet: the request ends when it does.
            request.IsLate = true;
            return;
        }

        Forget(request);
        if (request.State is { } merged && !merged.Equals(request.Own))
        {
            // A later read of this node alone must not show less.
            replicator.Tell(SharedPeers.Merge(request.Key, merged));
        }

        request.TrySetResult(true);
    }

    private void Forget(SharedRequest request)
    {
        _waiting.Remove(request.Id);
        timers.Cancel(request.Id);
        timers.Cancel(request);
    }

    private void SpreadLater(SharedRequest request)
    {
        if (request.Change is null)
        {
            return;
        }

        peers.NoteChange(request.Key, request.State!);
        if (!timers.IsTimerActive(nameof(SpreadLater)))
        {
            timers.StartSingleTimer(nameof(SpreadLater), new Due(peers.SpreadChanges), SpreadDelay);
        }
    }

    /// <summary>The message of a timer. The actor runs its work.</summary>
    internal sealed record Due(Action Run) : INoSerializationVerificationNeeded;
}
