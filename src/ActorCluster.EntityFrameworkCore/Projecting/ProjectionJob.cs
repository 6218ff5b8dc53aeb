using ActorCluster.Client.Hosting.Spaces;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>A projection in one of the spaces that it serves.</summary>
internal sealed class ProjectionJob(ProjectionRunner runner, ProjectionWatch watch) : ISpaceJob
{
    private bool _hasDatabase;

    public long Activity => runner.Batches;

    public async Task<bool> HasWorkAsync(CancellationToken cancellation)
    {
        if (!_hasDatabase)
        {
            await runner.Database.RequireAsync(cancellation);
            _hasDatabase = true;
        }

        var table = runner.Table;
        var progress = await table.ReadProgressAsync(cancellation);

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

    public Task RunAsync(CancellationToken stop, CancellationToken abort) =>
        Task.WhenAll(runner.RunAsync(stop), watch.RunAsync(stop)).WaitAsync(abort);

    public Task<string?> CheckAsync(CancellationToken cancellation) => Task.FromResult(runner.Problem ?? watch.Problem);
}
