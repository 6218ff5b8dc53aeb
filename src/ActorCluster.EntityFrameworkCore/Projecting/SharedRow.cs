using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Joins the parts of a projection that follows several topics. Each part has its own row, lock and runner. Each of their transactions
/// first updates this row, so two parts never change the application's rows at once.
/// <code>
/// sales            a mark of the two topics, in place of a position
/// sales:orders     17
/// sales:refunds    4
/// </code>
/// A build that follows one topic keeps its position in this row. The mark is beyond the end of any topic, so even release 0.8 stops
/// at it instead of applying events twice. The parts stop likewise if the row has a position, or the mark of other topics.
/// </summary>
/// <param name="name">The row's key, which includes the space.</param>
/// <param name="parts">One for each topic, in a fixed order.</param>
/// <param name="open">Opens a part in the row's space.</param>
internal sealed class SharedRow(string name, List<ProjectionDefinition> parts, Func<ProjectionDefinition, ProjectionTable> open)
{
    private const long LeastMark = 1L << 61;

    public string Name => name;

    public long Mark { get; } = MarkOf(parts.Select(part => part.Topic));

    public static bool IsMark(long position) => position >= LeastMark;

    public List<ClassProjection> OpenParts() => parts.ConvertAll(part => (ClassProjection)open(part));

    /// <summary>Whether the application's rows were built from these topics, so that the parts' positions count.</summary>
    public Task<bool> IsMarkedAsync(Database database, CancellationToken cancellation) =>
        database.UseAsync(db => Marked(db).AnyAsync(cancellation));

    public async Task<ProjectionProgress> ReadAsync(Database database, CancellationToken cancellation) =>
        await database.UseAsync(db => Own(db.Rows<ProjectionRow>()).SingleOrDefaultAsync(cancellation)) is { } row
            ? new(row.Identity, row.Owner, row.Position, row.PublishedAtUnixMs)
            : ProjectionProgress.Start;

    public async Task<ProjectionProgress> GetOrAddAsync(Database database, CancellationToken cancellation)
    {
        var added = new ProjectionRow { Name = name, Identity = Guid.NewGuid() };
        var row = await database.GetOrAddAsync(Own, added, cancellation).ConfigureAwait(false);
        return new(row.Identity, row.Owner, row.Position, row.PublishedAtUnixMs);
    }

    /// <summary>The first statement of a batch's transaction. Returns false if the row has lost its mark.</summary>
    public async Task<bool> LockAsync(DbContext db, CancellationToken cancellation) =>
        await Marked(db).ExecuteUpdateAsync(set => set.SetProperty(row => row.Position, row => row.Position), cancellation)
            .ConfigureAwait(false) > 0;

    /// <summary>The first statement of a rebuild's transaction. Returns false if the row is no longer as it was seen.</summary>
    /// <param name="db">The transaction's context.</param>
    /// <param name="owner">Has the version of the code that rebuilds.</param>
    /// <param name="seen">Null takes the row in any case.</param>
    /// <param name="cancellation">Cancels the statement.</param>
    public async Task<bool> MarkAsync(DbContext db, Guid owner, ProjectionProgress? seen, CancellationToken cancellation)
    {
        var mark = Mark;
        var rows = Own(db.Rows<ProjectionRow>());
        rows = seen is null ? rows : rows.Where(row => row.Owner == seen.Owner && row.Position == seen.Position);
        return await rows.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Owner, owner).SetProperty(row => row.Position, mark), cancellation).ConfigureAwait(false) > 0;
    }

    private static long MarkOf(IEnumerable<string> topics)
    {
        var hash = BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(' ', topics))));
        return LeastMark + (hash & (LeastMark - 1));
    }

    private IQueryable<ProjectionRow> Marked(DbContext db)
    {
        var mark = Mark;
        return Own(db.Rows<ProjectionRow>()).Where(row => row.Position == mark);
    }

    private IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows)
    {
        var key = name;
        return rows.Where(row => row.Name == key);
    }
}
