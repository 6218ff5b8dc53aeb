using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Roles;

namespace ActorCluster.Replication.Requests;

/// <summary>A request to hand leadership to another member.</summary>
/// <param name="to">The new leader; null for the voter with the most complete log.</param>
internal sealed class TransferRequest(NodeId? to)
{
    private readonly TaskCompletionSource<TransferAnswer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public NodeId? To => to;

    public Task<TransferAnswer> Task => _answer.Task;

    public void Complete(TransferAnswer answer) => _answer.TrySetResult(answer);
}

/// <summary>Tracks leadership transfers until their outcome is known.</summary>
internal sealed class PendingTransfers(NodeId self, TimeSpan patience)
{
    private readonly List<Waiting> _waiting = [];

    /// <summary>Whether no request waits.</summary>
    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Accepts a request. Returns the input for the role, or null if the request was answered at once.</summary>
    public Input.TransferRequested? Take(TransferRequest request, RoleReport shown, TimeSpan now)
    {
        var isPossible = request.To is { } to ? shown.Configuration.Voters.Contains(to) : shown.Configuration.Voters.Count > 1;
        if (shown.Leader != self || !isPossible || request.To == self)
        {
            var outcome = shown.Leader != self ? TransferOutcome.NotLeader
                : isPossible ? TransferOutcome.Done
                : TransferOutcome.NoSuchVoter;
            request.Complete(new TransferAnswer(outcome, shown.Leader, shown.Term));
            return null;
        }

        _waiting.Add(new Waiting(request, now + patience));
        return new Input.TransferRequested(request.To);
    }

    /// <summary>Answers the waiting requests if the role reports another leader, or has given up the transfer.</summary>
    public void Reported(RoleReport before, RoleReport now)
    {
        var gaveUp = before.TransferringTo is not null && now.TransferringTo is null && now.Leader == self;
        if (_waiting.Count > 0 && (gaveUp || (now.Leader is { } leader && leader != self)))
        {
            Answer(_waiting, now);
            _waiting.Clear();
        }
    }

    /// <summary>Answers requests that have timed out: there was no member to hand over to, or no leader is known.</summary>
    public void Sweep(RoleReport shown, TimeSpan now)
    {
        Answer(_waiting.Where(waiting => waiting.Deadline <= now), shown);
        _waiting.RemoveAll(waiting => waiting.Deadline <= now);
    }

    private void Answer(IEnumerable<Waiting> ended, RoleReport shown)
    {
        foreach (var (request, _) in ended)
        {
            var isDone = shown.Leader is { } leader && (request.To is { } to ? leader == to : leader != self);
            request.Complete(new TransferAnswer(isDone ? TransferOutcome.Done : TransferOutcome.NotTaken, shown.Leader, shown.Term));
        }
    }

    private sealed record Waiting(TransferRequest Request, TimeSpan Deadline);
}
