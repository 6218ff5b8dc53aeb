using ActorCluster.Client.Hosting.Spaces;
using ActorCluster.Client.Wire;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>A projection in one of the spaces that it serves.</summary>
internal sealed class ProjectionJob(ProjectionRunner runner, ProjectionWatch watch, TableReporter reporter) : ISpaceJob
{
    private bool _hasDatabase;
    private volatile bool _isRunning;

    public long Activity => runner.Batches;

    public async Task<bool> HasWorkAsync(CancellationToken cancellation)
    {
        if (!_hasDatabase)
        {
            await runner.Database.RequireAsync(cancellation);
            await runner.Database.RequireOwnClusterAsync(cancellation);
            _hasDatabase = true;
        }

        return await (_isRunning ? FindWorkAsync(cancellation) : reporter.AskAtRestAsync(FindWorkAsync, cancellation));
    }

    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        _isRunning = true;
        try
        {
            await Task.WhenAll(runner.RunAsync(stop), watch.RunAsync(stop), reporter.RunAsync(stop)).WaitAsync(abort);
        }
        finally
        {
            _isRunning = false;
        }
    }

    public Task<WorkProblem?> CheckAsync(CancellationToken cancellation) => Task.FromResult(runner.Problem ?? watch.Problem);

    private async Task<bool> FindWorkAsync(CancellationToken cancellation)
    {
        var table = runner.Table;
        var progress = await table.ReadProgressAsync(cancellation);
        await watch.LookForRemainsAsync(progress, cancellation);

        // Two builds that run at once must not take an idle table from each other without end.
        var needsTakeover = table.IsOfOtherBuild(progress) && (!runner.HasOwned || table.Local.IsTakeoverWanted);
        if (needsTakeover || progress is { IsEmptied: true } or { Check: not null } or { Parked: > 0 })
        {
            return true;
        }

        var end = await table.Source.ReadEndAsync(cancellation);
        if (end.IsOfOtherTenant(progress) || (progress.Erasure is { } followed && followed != end.LastErasure))
        {
            return true;
        }

        if (await table.ContinuesAsync(progress, cancellation))
        {
            return await table.Source.FindNextAsync(progress, cancellation) is not null;
        }

        return table.RepairsItself ? true : throw table.Source.Discontinued(progress);
    }
}
