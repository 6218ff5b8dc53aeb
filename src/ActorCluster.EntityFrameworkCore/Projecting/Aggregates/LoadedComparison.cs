using System.Data.Common;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Loads the rows that <see cref="RowComparison{T}"/> cannot judge, and compares them as objects. Those are rows with members in other
/// tables, and rows whose text of a set differs, because an immutable set has another order in each process.
/// </summary>
internal sealed class LoadedComparison<T>(DbContext db)
    where T : class
{
    private const int MaxShownLength = 60;

    public async Task<List<RowDifference>> ReviewAsync(List<RowDifference> compared, CancellationToken cancellation)
    {
        var doubtful = compared.Where(IsDoubtful).Select(each => each.Expected.Key).ToHashSet();
        if (doubtful.Count == 0)
        {
            return compared;
        }

        Dictionary<(string Key, long Version), T> stored;
        try
        {
            stored = await new AggregateRows<T>(db).LoadAsync(doubtful, cancellation);
        }
        catch (Exception cause) when (cause is DbException or InvalidOperationException or JsonException)
        {
            // A migration may be pending, or an earlier class has written the row.
            return compared.ConvertAll(each => each with { Obstacle = cause.Message });
        }

        return compared.ConvertAll(each => doubtful.Contains(each.Expected.Key)
            ? Review(each, stored.GetValueOrDefault((each.Expected.Key, each.Expected.Version)))
            : each);
    }

    private static string Shown(string text) => InstanceReport.Cut(text, MaxShownLength);

    private static bool Covers(IPropertyBase member, string path) => path.Split('.')[0] == member.Name;

    private IEntityType? EntityOf(RowDifference row) => db.Model.FindEntityType(row.Expected.State!.GetType());

    private bool IsDoubtful(RowDifference row) => row.Match is RowMatch.Uncompared or RowMatch.Changed && EntityOf(row) is { } entity
        && (row.Match == RowMatch.Uncompared || MemberTexts.MembersOf(entity).Any(member =>
            row.Changes.Any(change => Covers(member, change.Member)) && MemberTexts.Of(member, row.Expected.State!).HasUnordered));

    private RowDifference Review(RowDifference row, T? stored)
    {
        if (stored is null)
        {
            return new(row.Expected, RowMatch.OtherVersion);
        }

        if (stored.GetType() != row.Expected.State!.GetType())
        {
            var change = $"{stored.GetType().Name} -> {row.Expected.State.GetType().Name}";
            return new(row.Expected, RowMatch.Changed) { Changes = [("class", change)] };
        }

        var entity = EntityOf(row)!;
        var columns = Providers.IsSupported(db) ? RowColumns.MembersOf(entity) : [null];
        var changes = row.Changes.ToList();
        foreach (var member in MemberTexts.MembersOf(entity))
        {
            var (expected, hasUnordered) = MemberTexts.Of(member, row.Expected.State);
            var found = MemberTexts.Of(member, stored).Text;
            var isUncompared = columns.Contains(null)
                && (member is INavigation || !columns.Exists(column => column is not null && Covers(member, column.Property)));
            if (found == expected && hasUnordered)
            {
                changes.RemoveAll(change => Covers(member, change.Member));
            }
            else if (found != expected && isUncompared && !changes.Exists(change => Covers(member, change.Member)))
            {
                changes.Add((member.Name, $"{Shown(found)} -> {Shown(expected)}"));
            }
        }

        return new(row.Expected, changes.Count == 0 ? RowMatch.Same : RowMatch.Changed) { Changes = changes };
    }
}
