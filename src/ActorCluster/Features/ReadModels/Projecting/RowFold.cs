using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>
/// Applies the edits of a batch in memory, so that each row is written once. The result does not depend on where batches end. Pure.
/// </summary>
internal sealed class RowFold
{
    private readonly RowRules _rules;
    private readonly Dictionary<object?[], (object?[] Row, int At)> _rows;

    /// <summary>When each scope was last deleted, counted in edits: rows that were written before that are gone.</summary>
    private readonly Dictionary<object?[], int> _deleted;
    private readonly Stack<(object?[] Key, (object?[] Row, int At) Row, int DeletedAt)> _undo = [];
    private int _now;

    /// <param name="rules">Of the table.</param>
    /// <param name="stored">The table's rows for <see cref="KeysToRead"/>.</param>
    public RowFold(RowRules rules, IEnumerable<object?[]> stored)
    {
        _rules = rules;
        _rows = stored.ToDictionary(row => row, row => (row, 0), new RowComparer(rules.Shape.Key));
        _deleted = new(new RowComparer(rules.Scope));
    }

    /// <summary>To be deleted first.</summary>
    public List<object?[]> Deleted => [.. _deleted.Where(scope => scope.Value > 0).Select(scope => scope.Key)];

    public List<object?[]> Written =>
        [.. _rows.Values.Where(each => each.At > _deleted.GetValueOrDefault(each.Row)).Select(each => each.Row)];

    /// <summary>The rows of which an edit keeps something.</summary>
    public static List<object?[]> KeysToRead(RowRules rules, IEnumerable<RowEdit> edits) =>
    [
        .. edits.Select(edit => edit.Values)
            .Where(values => Array.Exists(values, value => value is Addend || value == RowEdit.Absent))
            .Distinct(new RowComparer(rules.Shape.Key)),
    ];

    /// <summary>Applies all edits of one event, or none.</summary>
    /// <returns>Null, or which sum does not fit.</returns>
    public string? Apply(ReadOnlySpan<RowEdit> edits)
    {
        _undo.Clear();
        try
        {
            foreach (var edit in edits)
            {
                Apply(edit);
            }

            return null;
        }
        catch (UnfitValueException unfit)
        {
            foreach (var (key, row, deletedAt) in _undo)
            {
                (_rows[key], _deleted[key]) = (row, deletedAt);
                if (row.Row is null)
                {
                    _rows.Remove(key);
                }
            }

            return unfit.Message;
        }
    }

    private void Apply(RowEdit edit)
    {
        var values = edit.Values;
        var (known, deletedAt) = (_rows.GetValueOrDefault(values), _deleted.GetValueOrDefault(values));
        _undo.Push((values, known, deletedAt));
        var old = known.At >= deletedAt ? known.Row : null;
        var retracts = edit.Kind == EditKind.Retract;
        if (edit.Kind == EditKind.Delete || (retracts && (_rules.Counter < 0 || old?[_rules.Counter] is not > 1L)))
        {
            _deleted[values] = ++_now;
            return;
        }

        var row = new object?[values.Length];
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = values[i] is Addend addend ? _rules.Types[i].Add(old?[i], addend.Value, retracts ? -addend.Sign : addend.Sign)
                : values[i] == RowEdit.Absent ? old?[i] ?? _rules.Types[i].Empty
                : values[i];
        }

        _rows[values] = (row, ++_now);
    }
}
