using System.Text;
using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Core.Records;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Projecting;

internal enum EditKind
{
    Write,

    /// <summary>Deletes the rows that agree in the columns of <see cref="RowRules.Scope"/>.</summary>
    Delete,

    /// <summary>Takes back an earlier <see cref="Write"/> of the same values.</summary>
    Retract,
}

/// <summary>What an event does to one row. A value may be <see cref="Absent"/>, and that of a sum is an <see cref="Addend"/>.</summary>
internal readonly record struct RowEdit(EditKind Kind, object?[] Values)
{
    public static readonly object Absent = new();
}

internal sealed record Addend(object Value, int Sign);

/// <summary>Turns events into edits of rows, as a declaration says. Pure.</summary>
internal sealed class RowRules
{
    /// <summary>An entry of a PostgreSQL index holds about 2,700 bytes.</summary>
    private const int MaxIndexedBytes = 2000;

    private readonly ReadModelSettings _model;
    private readonly (EventPath Path, EventFilter? Filter, EventFilter? Subtract)[] _columns;
    private readonly EventFilter? _filter;
    private readonly EventFilter? _delete;
    private readonly EventPath? _each;
    private readonly int[] _owner;
    private readonly int[][] _limited;

    public RowRules(ReadModelSettings model, bool isPostgres)
    {
        _model = model;
        var columns = model.Columns.ToList();
        _columns = [.. columns.Select(
            column => (new EventPath(column.Path), EventFilter.Of(column.Rules.Filter), EventFilter.Of(column.Rules.Subtract)))];
        (_filter, _delete) = (EventFilter.Of(model.Rules.Filter), EventFilter.Of(model.Rules.Delete));
        _each = model.Rules.Each is { } each ? new EventPath(each) : null;
        _owner = Array.FindAll(PlacesOf(model.Key), i => !ConditionText.IsOfItem(columns[i].Path));
        Types = [.. columns.Select(column => new ColumnType(column, isPostgres))];
        Shape = new(model.Table, [.. columns.Select(column => (column.Name, column.Type))], [.. _owner.Union(PlacesOf(model.Key))]);
        Scope = model.Rules.IsMirror || _owner.Length == 0 ? Shape.Key : _owner;
        Indexes = [.. (model.Rules.Indexes ?? []).Select(PlacesOf)];
        Counter = columns.FindIndex(column => column is { Path: "", Rules: { Filter: null, Subtract: null } });
        _limited = isPostgres ? [Shape.Key, .. Indexes] : [];

        int[] PlacesOf(string names) => [.. names.Split(',').Select(name => columns.FindIndex(column => column.Name == name))];
    }

    public TableShape Shape { get; }

    public ColumnType[] Types { get; }

    /// <summary>The first columns of the key, by which rows are deleted: for a list, those that say whose list it is.</summary>
    public int[] Scope { get; }

    /// <summary>Whether an event's key alone finds the rows to delete.</summary>
    public bool IsKeyedByEventKey => Array.TrueForAll(Scope, i => _model.Columns[i].Path == "@key");

    /// <summary>Whether that needs the event's data.</summary>
    public bool IsKeyedByData =>
        Array.Exists(Scope, i => _model.Columns[i].Path.StartsWith('$') || ConditionText.IsOfItem(_model.Columns[i].Path));

    public int[][] Indexes { get; }

    /// <summary>The column that counts all writes of a row; -1 if there is none.</summary>
    public int Counter { get; }

    /// <summary>Adds the edits of an event to a list.</summary>
    /// <returns>Null, or why the event does not fit: it has added nothing then.</returns>
    public string? Read(Event source, EditKind kind, List<RowEdit> edits)
    {
        var before = edits.Count;
        using var view = new ParsedEvent(source);
        try
        {
            Read(view, kind, edits);
            return null;
        }
        catch (UnfitValueException unfit)
        {
            edits.RemoveRange(before, edits.Count - before);
            return unfit.Message;
        }
    }

    private void Read(ParsedEvent view, EditKind kind, List<RowEdit> edits)
    {
        var deletes = kind == EditKind.Delete || _delete?.Takes(view) == true;
        if (deletes ? _model.Rules.IsMirror : _filter?.Takes(view, withItem: false) == false)
        {
            return;
        }

        if (_each is null || (deletes && _owner.Length > 0))
        {
            edits.Add(Edit(view, deletes ? EditKind.Delete : kind));
            return;
        }

        if (_each.Find(view) is not JsonElement { ValueKind: not JsonValueKind.Null } list)
        {
            return;
        }

        if (list.ValueKind != JsonValueKind.Array)
        {
            throw new UnfitValueException($"it has no list at {_each}");
        }

        if (_model.Rules is { ReplacesList: true, IsMirror: false })
        {
            edits.Add(Edit(view, EditKind.Delete));
        }

        foreach (var item in list.EnumerateArray())
        {
            view.Item = item;
            if (deletes || _filter?.Takes(view) != false)
            {
                edits.Add(Edit(view, deletes ? EditKind.Delete : kind));
            }

            view.Index++;
        }
    }

    private RowEdit Edit(ParsedEvent view, EditKind kind)
    {
        var values = new object?[_columns.Length];
        foreach (var i in kind == EditKind.Delete ? Scope : Shape.All)
        {
            values[i] = ValueOf(view, i);
            if ((values[i] is null || values[i] == RowEdit.Absent) && Shape.Key.Contains(i))
            {
                throw new UnfitValueException($"it has no value at {_columns[i].Path} for the key column '{Shape.Columns[i].Name}'");
            }
        }

        foreach (var index in _limited)
        {
            foreach (var i in index)
            {
                if (values[i] is string text && Encoding.UTF8.GetByteCount(text) > MaxIndexedBytes / index.Length)
                {
                    throw new UnfitValueException(
                        $"its value for the indexed column '{Shape.Columns[i].Name}' has more than {MaxIndexedBytes / index.Length} bytes");
                }
            }
        }

        return new RowEdit(kind, values);
    }

    private object? Converted(ParsedEvent view, int i) =>
        _columns[i].Path.Find(view, Shape.Columns[i].Type == "TEXT") is { } found ? Types[i].Of(found) : RowEdit.Absent;

    private object? ValueOf(ParsedEvent view, int i)
    {
        var (path, filter, subtract) = _columns[i];
        var subtracts = subtract?.Takes(view) == true;
        if (!subtracts && filter?.Takes(view) == false)
        {
            return RowEdit.Absent;
        }

        // A large text would otherwise be copied for each element of the list.
        var value = _each is not null && path.IsOfEvent
            ? (view.SharedValues ??= new object?[_columns.Length])[i] ??= Converted(view, i)
            : Converted(view, i);
        if (value == RowEdit.Absent)
        {
            return value;
        }

        return !_model.Columns[i].Rules.Adds ? value : value is null ? RowEdit.Absent : new Addend(value, subtracts ? -1 : 1);
    }
}
