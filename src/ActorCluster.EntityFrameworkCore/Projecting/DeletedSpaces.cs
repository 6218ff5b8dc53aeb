using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Removes the rows of deleted spaces from a local file, in which the application cannot delete them. A space that comes back, such as
/// after a restore or a missing permission, fills again.
/// </summary>
internal sealed class DeletedSpaces(Database database, ProjectionSet projections, TimeProvider time, ILoggerFactory loggers)
    : Worker($"removal of deleted spaces from {database.Name}", database, time, loggers)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly SqliteBytes _bytes = new(database);
    private long _removals;

    protected override async Task WorkAsync(CancellationToken stop)
    {
        foreach (var definition in projections.All.Where(each => each.Spaces is not null))
        {
            // In this order, because a new space gets its rows only after it is listed.
            var stored = await FindStoredAsync(definition, stop);
            var list = await projections.ListSpacesAsync(definition.Spaces!, stop);
            var present = list.Spaces!.Select(each => each.Name).Concat(list.Withheld!);

            // A restored backup may lack a space, whose rows are then the last trace of its writes.
            foreach (var space in list.IsPaused ? [] : stored.Except(present))
            {
                using var scope = SpaceScope.Replace(space);
                await projections.Open(definition, space).DropAsync(stop);
                _removals++;
                Log.LogInformation("{Table} has dropped the rows of space {Space}, which is gone", definition.ShownName, space);
            }
        }

        await _bytes.TruncateLogAsync(_removals);
        Succeeded();
        await Task.Delay(Interval, PollingTime, stop);
    }

    /// <summary>A table's own row in a space is named like <c>table:Orders@acme</c>, and its markers add a <c>#</c> to that.</summary>
    private async Task<List<string>> FindStoredAsync(ProjectionDefinition definition, CancellationToken cancellation)
    {
        var prefix = $"{definition.Name}@";
        var names = await Database.UseAsync(db => db.Rows<ProjectionRow>()
            .Where(row => row.Name.StartsWith(prefix) && row.Identity != Guid.Empty).Select(row => row.Name).ToListAsync(cancellation));
        return names.ConvertAll(name => name[prefix.Length..]);
    }
}
