using System.Globalization;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Stores a table's <see cref="ProjectionProgress"/> in further rows among the projections, so that it needs no migration:
/// <code>
/// row        Position           PublishedAtUnixMs                  Owner
/// #erasures  last erasure       last listed erasure
/// #tenant    tenant
/// #check     cursor             8 × phase + 2 × finding + urgency  step
/// #parked    number of streams  undecided through                  request for a retry
/// #witness   deleted through    key's hash
/// </code>
/// Release 0.8 knows the first two.
/// </summary>
internal sealed class TableMarkers(string table)
{
    private readonly string _erasures = $"{table}#erasures";
    private readonly string _tenant = $"{table}#tenant";
    private readonly string _check = $"{table}#check";
    private readonly string _parked = $"{table}#parked";
    private readonly string _witness = $"{table}#witness";

    /// <summary>The table's own row and the markers.</summary>
    public IReadOnlyList<string> Names => field ??= [table, _erasures, _tenant, _check, _parked, _witness];

    public static string HashText(long hash) => hash.ToString("x16", CultureInfo.InvariantCulture);

    public static long HashNumber(string hash) => long.Parse(hash, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    /// <summary>The table's own row among those of <see cref="Names"/>, which has the shortest name.</summary>
    public ProjectionRow? OwnRowIn(List<ProjectionRow> rows) => rows.Find(row => row.Name.Length == table.Length);

    public static ProjectionProgress AddTo(ProjectionProgress progress, List<ProjectionRow> rows)
    {
        var parked = Find("#parked");
        return progress with
        {
            Erasure = Find("#erasures")?.Position ?? 0,
            ListedErasure = Find("#erasures")?.PublishedAtUnixMs,
            Tenant = Find("#tenant")?.Position,
            Check = Find("#check") is { PublishedAtUnixMs: { } code } check
                ? new((CheckPhase)(code / 8), check.Position, IsUrgent: code % 2 == 1)
                {
                    Finding = (CheckFinding)(code % 8 / 2),
                    Step = check.Owner,
                }
                : null,
            Parked = (int)(parked?.Position ?? 0),
            UndecidedThrough = parked?.PublishedAtUnixMs,
            RetryRequest = parked?.Owner ?? Guid.Empty,
            DeletedThrough = Find("#witness")?.Position ?? 0,
            Witness = Find("#witness")?.PublishedAtUnixMs is { } hash ? HashText(hash) : null,
        };

        // The application's converter may change the case of every string.
        ProjectionRow? Find(string suffix) => rows.Find(row => row.Name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Call it before the table gets its first row, so that the tenant is the one whose rows it has.</summary>
    public async Task AddMissingAsync(Database database, long? tenant, CancellationToken cancellation)
    {
        string[] names = tenant is null ? [_erasures, _check, _parked, _witness] : [_erasures, _check, _parked, _witness, _tenant];
        foreach (var name in names)
        {
            var added = new ProjectionRow { Name = name, Position = name == _tenant ? tenant!.Value : 0 };
            await database.GetOrAddAsync(rows => rows.Where(row => row.Name == name), added, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Writes the markers that differ. Call it in a transaction that has locked the table's own row.</summary>
    public async Task SaveAsync(DbContext db, ProjectionProgress before, ProjectionProgress after, CancellationToken cancellation)
    {
        await SetPositionAsync(_erasures, before.Erasure, after.Erasure).ConfigureAwait(false);
        await SetTimeAsync(_erasures, before.ListedErasure, after.ListedErasure).ConfigureAwait(false);
        await SetPositionAsync(_tenant, before.Tenant, after.Tenant).ConfigureAwait(false);
        await SetPositionAsync(_parked, before.Parked, after.Parked).ConfigureAwait(false);
        await SetTimeAsync(_parked, before.UndecidedThrough, after.UndecidedThrough).ConfigureAwait(false);
        await SetPositionAsync(_witness, before.DeletedThrough, after.DeletedThrough).ConfigureAwait(false);
        await SetTimeAsync(_witness, NumberOf(before.Witness), NumberOf(after.Witness)).ConfigureAwait(false);
        if (before.Check != after.Check)
        {
            long? code = after.Check is { } check ? (8 * (long)check.Phase) + (2 * (long)check.Finding) + (check.IsUrgent ? 1 : 0) : null;
            var cursor = after.Check?.Cursor ?? 0;
            var step = after.Check?.Step ?? Guid.Empty;
            await Named(db, _check).ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Position, cursor).SetProperty(row => row.PublishedAtUnixMs, code)
                    .SetProperty(row => row.Owner, step),
                cancellation).ConfigureAwait(false);
        }

        Task SetPositionAsync(string name, long? old, long? value) => value is { } position && value != old
            ? Named(db, name).ExecuteUpdateAsync(set => set.SetProperty(row => row.Position, position), cancellation)
            : Task.CompletedTask;

        Task SetTimeAsync(string name, long? old, long? value) => value != old
            ? Named(db, name).ExecuteUpdateAsync(set => set.SetProperty(row => row.PublishedAtUnixMs, value), cancellation)
            : Task.CompletedTask;

        static long? NumberOf(string? hash) => hash is null ? null : HashNumber(hash);
    }

    public Task<int> RequestRetryAsync(DbContext db, CancellationToken cancellation)
    {
        var request = Guid.NewGuid();
        return Named(db, _parked).ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, request), cancellation);
    }

    private static IQueryable<ProjectionRow> Named(DbContext db, string name) => db.Rows<ProjectionRow>().Where(row => row.Name == name);
}
