using System.Data.Common;
using System.Runtime.InteropServices;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>Makes one table, with the columns that the settings declare.</summary>
internal sealed class ColumnsProjector(ReadModelSettings model, bool isPostgres) : IProjector
{
    private readonly RowRules _rules = new(model, isPostgres);

    public void Create(ModelDatabase database, Action<Action> commit) => commit(() => database.Create(_rules.Shape, _rules.Indexes));

    public void Project(IReadOnlyList<Change> changes, ModelDatabase database, Action<ProjectedChanges> commit)
    {
        List<RowEdit> edits = new(changes.Count);
        List<(Change, string)> skipped = [];
        var read = changes.Select(change => (From: edits.Count, Unfit: Read(change, edits), To: edits.Count)).ToList();
        try
        {
            commit(new ProjectedChanges(Write, skipped));
        }
        catch (DbException refusal) when (refusal.SqlState?[..2] is "22" or "23" or "54")
        {
            // PostgreSQL refuses a value, perhaps for a constraint that a user has added. Halving finds its event.
            throw ProjectionFailedException.Among(changes, refusal.Message, refusal);
        }

        void Write()
        {
            var fold = new RowFold(_rules, database.Find(_rules.Shape, RowFold.KeysToRead(_rules, edits)));
            for (var i = 0; i < read.Count; i++)
            {
                var overflow = fold.Apply(CollectionsMarshal.AsSpan(edits)[read[i].From..read[i].To]);
                if (overflow is not null && model.Rules.IsMirror)
                {
                    // The next version would take back what was never added.
                    throw new ProjectionFailedException(i, changes[i], overflow, null);
                }

                if ((read[i].Unfit ?? overflow) is { } reason)
                {
                    skipped.Add((changes[i], reason));
                }
            }

            database.Delete(_rules.Shape, _rules.Scope, fold.Deleted);
            database.Upsert(_rules.Shape, fold.Written);
        }
    }

    private string? Read(Change change, List<RowEdit> edits)
    {
        if (change.IsTombstone && _rules.IsKeyedByEventKey)
        {
            return _rules.Read(change.Event, EditKind.Delete, edits);
        }

        if (change.IsTombstone && _rules.IsKeyedByData)
        {
            return "it is a tombstone, which can delete a row only if the table's key is @key";
        }

        if (!model.Rules.IsMirror)
        {
            var source = change.IsDeletion ? change.Event with { Data = change.Previous!.Data } : change.Event;
            return _rules.Read(source, EditKind.Write, edits);
        }

        if (change.Previous is { } previous)
        {
            // A version that does not fit has added nothing, and was counted as skipped then.
            _rules.Read(previous, EditKind.Retract, edits);
        }

        return change.IsDeletion ? null : _rules.Read(change.Event, EditKind.Write, edits);
    }
}
