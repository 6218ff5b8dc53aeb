using System.Security.Cryptography;
using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Settings;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels;

/// <summary>
/// One read model's tables in read-models.db, with its position in the topic: both move in one transaction. Belongs to one actor. All of
/// it can be made again from the log.
/// </summary>
internal sealed class ReadModelTable
{
    private readonly IReadModel _model;
    private readonly ReadModelDatabase _database;
    private readonly IProjector _projector;
    private readonly string _declaration;

    private ReadModelTable(IReadModel model, ReadModelDatabase database)
    {
        _model = model;
        _database = database;
        _projector = model switch
        {
            ReadModelSettings columns => new ColumnsProjector(columns),
            ProjectionClass code => new ClassProjector(code),
            _ => throw new ArgumentOutOfRangeException(nameof(model), model, "an unknown kind of read model"),
        };
        _declaration = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(_projector.Declaration)));
    }

    /// <summary>The last offset that is in the tables.</summary>
    public Offset Position { get; private set; }

    /// <summary>The names of the tables.</summary>
    public IReadOnlyList<string> Names { get; private set; } = [];

    /// <summary>The events that could not be read.</summary>
    public SkippedEvents Skipped { get; private set; } = SkippedEvents.None;

    /// <summary>The tables were made anew by <see cref="Open"/>, because there were none or because their declaration has changed.</summary>
    public bool IsRebuilt { get; private set; }

    /// <summary>Makes the tables where they are missing or declared otherwise.</summary>
    /// <exception cref="SqliteException">The database cannot be used.</exception>
    /// <exception cref="ProjectionFailedException">The application's class has thrown.</exception>
    public static ReadModelTable Open(ReadModelDatabase database, IReadModel model)
    {
        var table = new ReadModelTable(model, database);
        database.Write(table.Prepare);
        return table;
    }

    /// <summary>Puts events into the tables, and the position behind the last of them.</summary>
    /// <returns>The events that cannot be read, and why.</returns>
    /// <exception cref="ProjectionException">The database was made anew meanwhile: the tables have to be opened again.</exception>
    /// <exception cref="ProjectionFailedException">The application's class has thrown. Nothing was written.</exception>
    public IReadOnlyList<(Offset Offset, string Reason)> Apply(IReadOnlyList<Event> events)
    {
        IReadOnlyList<(Offset Offset, string Reason)> skipped = [];
        _projector.Project(events, _database, projected =>
        {
            _database.Write(() => Write(projected, events[^1].Offset));
            Position = events[^1].Offset;
            skipped = projected.Skipped;
        });
        if (skipped.Count > 0)
        {
            Skipped = new SkippedEvents(Skipped.Count + skipped.Count, skipped[^1].Offset, skipped[^1].Reason);
        }

        return skipped;
    }

    /// <summary>Moves the position over events that the topic does not have any more, and counts them as skipped.</summary>
    public void SkipRemoved(Offset through)
    {
        const string Reason = "it was removed from the topic before it was projected";
        _database.Write(() =>
        {
            WritePosition(through);
            WriteSkipped(through - Position, through, Reason);
        });
        Skipped = new SkippedEvents(Skipped.Count + (through - Position), through, Reason);
        Position = through;
    }

    private void Write(ProjectedEvents projected, Offset position)
    {
        projected.Write();
        WritePosition(position);
        foreach (var (offset, reason) in projected.Skipped)
        {
            WriteSkipped(1, offset, reason);
        }
    }

    private void WritePosition(Offset position)
    {
        if (_database.Execute("UPDATE _projections SET position = $0 WHERE name = $1 AND declaration = $2",
            position.Value, _model.Name, _declaration) == 0)
        {
            throw new ProjectionException($"the tables of read model {_model.Name} are not there any more", null);
        }
    }

    private void WriteSkipped(long count, Offset last, string reason) => _database.Execute(
        "INSERT INTO _skipped (name, topic, events, last_offset, last_reason) VALUES ($0, $1, $2, $3, $4) ON CONFLICT (name) DO "
        + "UPDATE SET events = events + excluded.events, last_offset = excluded.last_offset, last_reason = excluded.last_reason",
        _model.Name, _model.Topic, count, last.Value, reason);

    private void Prepare()
    {
        if (_database.Ask("SELECT position FROM _projections WHERE name = $0 AND declaration = $1", _model.Name, _declaration) is long position)
        {
            Position = new Offset(position);
            Skipped = SkippedBefore();
        }
        else
        {
            _database.DropTablesOf(_model.Name);
            _projector.Create(_database);
            _database.Execute("DELETE FROM _skipped WHERE name = $0", _model.Name);
            _database.Execute(
                "INSERT OR REPLACE INTO _projections (name, declaration, topic, position) VALUES ($0, $1, $2, 0)", _model.Name, _declaration, _model.Topic);
            IsRebuilt = true;
        }

        Names = _projector.TablesIn(_database);
    }

    private SkippedEvents SkippedBefore() => _database.Ask("SELECT events FROM _skipped WHERE name = $0", _model.Name) is long events
        ? new SkippedEvents(
            events,
            new Offset((long)_database.Ask("SELECT last_offset FROM _skipped WHERE name = $0", _model.Name)!),
            (string)_database.Ask("SELECT last_reason FROM _skipped WHERE name = $0", _model.Name)!)
        : SkippedEvents.None;
}

/// <summary>The events of a topic that a read model could not read.</summary>
/// <param name="Count">How many.</param>
/// <param name="Last">The last one.</param>
/// <param name="Reason">Why it was skipped; null: none was.</param>
internal sealed record SkippedEvents(long Count, Offset Last, string? Reason)
{
    public static readonly SkippedEvents None = new(0, Offset.Zero, null);
}
