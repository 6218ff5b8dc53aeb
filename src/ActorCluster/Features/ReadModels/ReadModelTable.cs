using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>One read model's tables with its position in the source: both move in one transaction. Belongs to one actor.</summary>
internal sealed class ReadModelTable(ModelDatabase database, IReadModel model, ModelRecord record)
{
    private readonly IProjector _projector = model is ReadModelSettings columns
        ? new ColumnsProjector(columns, database.IsPostgres)
        : new ClassProjector((ProjectionClass)model);

    public ModelRecord Record { get; private set; } = record;

    public bool IsMirror => model is ReadModelSettings { Rules.IsMirror: true };

    public bool RebuildsWithGaps => model is ProjectionClass { Declaration.RebuildsWithGaps: true };

    /// <summary>How many changes a batch should have. A class runs statements for each.</summary>
    public int MaxChanges => model is ReadModelSettings ? 5000 : 500;

    /// <summary>Null for a topic.</summary>
    public SeenVersions? Seen { get; } = model.Source.Kind == SourceKind.Topic ? null : new SeenVersions(model.Name, database);

    /// <summary>Makes empty tables in the place of those that the read model has in this database.</summary>
    /// <exception cref="ProjectionFailedException">The application's class has thrown.</exception>
    public static ReadModelTable Create(ModelDatabase database, IReadModel model, long build, long cluster)
    {
        var table = new ReadModelTable(database, model, new(model.Name, Declaration.Of(model), build, model.Source, default, cluster));
        table._projector.Create(database, create => database.Write(() =>
        {
            database.Drop(model.Name);
            if (model is ReadModelSettings declared)
            {
                database.MakeRoomFor(declared.Table, model.Name);
            }

            var before = database.AllTables();
            create();
            table.Seen?.Create();
            table.Record = table.Record with { Tables = [.. database.AllTables().Except(before).Select(made => made.Name)] };
            table.Record.Insert(database);
        }));
        return table;
    }

    /// <summary>Commits a batch.</summary>
    /// <param name="batch">The changes after the position.</param>
    /// <param name="skips">See <see cref="ModelControl.Skips"/>.</param>
    /// <returns>What was not taken.</returns>
    /// <exception cref="TablesMovedException">Nothing was written.</exception>
    /// <exception cref="ProjectionFailedException">A change cannot be taken. Nothing was written.</exception>
    public List<SkippedEvents> Apply(ChangeBatch batch, string skips = "")
    {
        var (changes, passed, versions) = Seen is null || batch.Changes.Count == 0
            ? (batch.Changes.Where(change => !IsSkipped(change)).ToList(), batch.Changes.Where(IsSkipped).ToList(), [])
            : Seen.Link(batch.Changes, model.Source.Kind, IsSkipped);
        var hidesDeletion = changes.Concat(passed).Any(change => change.FollowsDeletion);
        var after = hidesDeletion ? batch.After with { Mark = SagaSource.HasDeletions } : batch.After;
        List<SkippedEvents> skipped = batch.Missed is { } missed ? [missed] : [];
        if (changes.Count > 0)
        {
            _projector.Project(changes, database, Commit);
        }
        else if (after != Record.At || batch.Changes.Count > 0)
        {
            Commit(new ProjectedChanges(() => { }, []));
        }

        return skipped;

        bool IsSkipped(Change change) => skips != "" && skips.Contains(change.Id, StringComparison.Ordinal);

        void Commit(ProjectedChanges projected) => Record = database.Read(() =>
        {
            Record.MoveTo(database, after);
            projected.Write();
            Seen?.Write(versions);
            skipped.AddRange(passed.Select(change => Skip(change, "an operator has skipped it")));
            skipped.AddRange(projected.Skipped.Select(each => Skip(each.Change, each.Reason)));
            var next = Record with { At = after };
            if (batch.BuiltAfter > 0)
            {
                next = next with { BuiltAfter = batch.BuiltAfter };
                next.WriteStart(database);
            }

            if (skipped.Count > 0)
            {
                next = next with { Skipped = skipped[^1] with { Count = Record.Skipped.Count + skipped.Sum(each => each.Count) } };
                next.WriteSkipped(database);
            }

            return next;
        });
    }

    /// <summary>Finds the change of a key transaction that the database refuses, unless only a commit shows it. Writes nothing.</summary>
    public ProjectionFailedException Narrow(ProjectionFailedException failure)
    {
        var (changes, taken, refused) = (failure.Suspects, 0, failure.Suspects.Count);
        if (Rehearse(changes) is not { } refusal)
        {
            return failure;
        }

        while (refused - taken > 1)
        {
            var half = (taken + refused) / 2;
            (taken, refused, refusal) = Rehearse([.. changes.Take(half)]) is { } found ? (taken, half, found) : (half, refused, refusal);
        }

        return new ProjectionFailedException(taken, changes[taken], refusal.Message, refusal.InnerException);
    }

    /// <summary>Writes changes and rolls them back.</summary>
    private ProjectionFailedException? Rehearse(IReadOnlyList<Change> changes)
    {
        try
        {
            _projector.Project(changes, database, projected => database.Write(() =>
            {
                database.Execute("SAVEPOINT rehearsal");
                projected.Write();
                database.Execute("ROLLBACK TO rehearsal");
            }));
            return null;
        }
        catch (ProjectionFailedException failure) when (failure.Change is not null)
        {
            return failure;
        }
    }

    private SkippedEvents Skip(Change change, string reason) =>
        new(1, change.Event.Offset, Seen is null ? reason : $"'{PlainText.OneLine(ColumnType.Shorten(change.Event.Key))}': {reason}");
}
