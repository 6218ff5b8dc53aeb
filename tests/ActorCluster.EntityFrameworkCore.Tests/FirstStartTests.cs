using System.Data.Common;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>On an empty database, all workers of all instances find the package's own rows missing at once.</summary>
public sealed class FirstStartTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task Two_instances_that_add_one_row_at_once_get_the_same_and_log_nothing()
    {
        var race = new InsertRace();
        Instance[] instances = [await BuildAsync(race.AddTo), await BuildAsync(race.AddTo)];

        var rows = await Task.WhenAll(instances.Select(instance => Task.Run(() =>
            new Database(instance.Get<IServiceScopeFactory>(), typeof(ShopDb))
                .GetOrAddAsync(all => all, new ProjectionRow { Name = "sales", Identity = Guid.NewGuid() }, default))));

        var stored = await instances[0].UseAsync(db => db.Set<ProjectionRow>().SingleAsync());
        Assert.NotEqual(Guid.Empty, stored.Identity);
        Assert.All(rows, row => Assert.Equal(stored.Identity, row.Identity));
        Assert.Empty(Log.Lines);
    }

    /// <summary>Holds the first insert among the projections until a second task has found its row missing too.</summary>
    private sealed class InsertRace : DbCommandInterceptor
    {
        private readonly TaskCompletionSource _second = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _inserts;

        public void AddTo(IServiceCollection services) => services.ConfigureDbContext<ShopDb>(options => options.AddInterceptors(this));

        public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            await MeetAsync(command, cancellationToken);
            return result;
        }

        public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result,
            CancellationToken cancellationToken = default)
        {
            await MeetAsync(command, cancellationToken);
            return result;
        }

        private Task MeetAsync(DbCommand command, CancellationToken cancellation)
        {
            if (!command.CommandText.Contains("INSERT INTO \"ActorClusterProjections\""))
            {
                return Task.CompletedTask;
            }

            if (Interlocked.Increment(ref _inserts) == 2)
            {
                _second.SetResult();
            }

            return _second.Task.WaitAsync(cancellation);
        }
    }
}
