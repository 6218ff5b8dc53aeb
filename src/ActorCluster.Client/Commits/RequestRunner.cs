using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>One call of <c>CommitAsync</c> with a function.</summary>
internal sealed class RequestRunner<TResult>(ClusterCalls calls, Func<AtomicCommit, Task<TResult>> decide, CancellationToken cancellation)
    : CommitRunner(calls, calls.Clock, cancellation)
{
    private readonly ClusterCalls _calls = calls;

    public TResult Result { get; private set; } = default!;

    protected override string Name => "the function of a commit";

    protected override Task<DecisionAttempt> DecideAsync()
    {
        var commit = new AtomicCommit { Loads = NewLoads(), HeadersOfParts = () => EventHeaders.Of(_calls).Collect() };
        Commits.Add(commit);
        return commit.OutcomeOfAsync(commit.FillInFunctionAsync(async filled => Result = await decide(filled).ConfigureAwait(false)));
    }

    protected override Task<DecisionAttempt> SendAsync()
    {
        var commit = Commits[0];
        if (commit.UpdatedWithoutRequestId is { } aggregate)
        {
            AppendGuard.Of(_calls).RefuseRepeatableUpdate(aggregate, _calls.Space);
        }

        return commit.Count == commit.LoadCount
            ? commit.Loads!.ConfirmAsync(DecisionAttempt.Done)
            : commit.OutcomeOfSendingAsync(new CommitSender(_calls).SendAsync(commit, Cancellation), _calls.Values);
    }
}
