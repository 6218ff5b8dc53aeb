using ActorCluster.Client;
using ActorCluster.Client.Hosting.Spaces;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>A projection in one of the spaces that it serves.</summary>
internal sealed class ProjectionJob(ProjectionRunner runner, ProjectionWatch watch, ITopicsClient topics) : ISpaceJob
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

        if (await runner.Table.NeedsClearingAsync(cancellation))
        {
            return true;
        }

        var row = await runner.Table.ReadAsync(cancellation);
        await ProjectionSource.RequireAsync(topics, runner.Table.Topic, row, cancellation);
        return await ProjectionSource.FindAsync(topics, runner.Table.Topic, row.Position + 1, cancellation) is not null
            || await runner.Table.NeedsRefreshAsync(cancellation);
    }

    public Task RunAsync(CancellationToken stop, CancellationToken abort) =>
        Task.WhenAll(runner.RunAsync(stop), watch.RunAsync(stop)).WaitAsync(abort);

    public Task<string?> CheckAsync(CancellationToken cancellation) => Task.FromResult(runner.Problem ?? watch.Problem);
}
