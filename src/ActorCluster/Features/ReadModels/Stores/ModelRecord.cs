using ActorCluster.Core.Events;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Stores;

/// <summary>What a database says of one read model's tables.</summary>
/// <param name="Name">The read model.</param>
/// <param name="Declaration">What the tables are made of.</param>
/// <param name="Build">Counts the rebuilds.</param>
/// <param name="Source">What they follow.</param>
/// <param name="At">How far they are.</param>
/// <param name="Cluster">The cluster that has made them; 0 in a node's own file.</param>
internal sealed record ModelRecord(string Name, Declaration Declaration, long Build, ModelSource Source, Checkpoint At, long Cluster)
{
    /// <summary>A row of <c>_controls</c> holds <see cref="BuiltAfter"/>, so that the tables stay as release 0.12 knows them.</summary>
    public const string StartSuffix = "#start";

    public const string Select = $"""
        SELECT p.name, p.declaration, p.definition, p.build, p.source, p.topic, p.position, p.mark, p.cluster,
          s.events, s.last_offset, s.last_reason, c.paused, t.name, b.build
        FROM _projections p LEFT JOIN _skipped s ON s.name = p.name LEFT JOIN _controls c ON c.name = p.name
          LEFT JOIN _tables t ON t.model = p.name LEFT JOIN _controls b ON b.name = p.name || '{StartSuffix}'
        """;

    public static readonly string[] OwnTables = ["_projections", "_skipped", "_tables", "_controls"];

    /// <summary>The columns of _projections that files of the first release lack.</summary>
    public static readonly string[] LaterColumns =
    [
        "source TEXT NOT NULL DEFAULT 'topic'", "definition TEXT NOT NULL DEFAULT ''", "build BIGINT NOT NULL DEFAULT 0",
        "mark BIGINT NOT NULL DEFAULT 0", "cluster BIGINT NOT NULL DEFAULT 0",
    ];

    public SkippedEvents Skipped { get; init; } = new(0, Offset.Zero, null);

    public string? LastSkipped =>
        Skipped.Reason is null || Source.Kind == SourceKind.Sagas ? Skipped.Reason : $"{Source.Unit} {Skipped.Last}: {Skipped.Reason}";

    /// <summary>The tables have no event up to this offset, because the topic had lost those when they were made.</summary>
    public long BuiltAfter { get; init; }

    public bool IsPaused { get; init; }

    public IReadOnlyList<string> Tables { get; init; } = [];

    /// <summary>Two records with the same identity speak of the same tables.</summary>
    public (string Hash, long Build) Identity => (Declaration.Hash, Build);

    public static void CreateTables(ModelDatabase database)
    {
        Create(
            "_projections", $"declaration TEXT NOT NULL, topic TEXT NOT NULL, position BIGINT NOT NULL, {string.Join(", ", LaterColumns)}");
        Create("_skipped", "topic TEXT NOT NULL, events BIGINT NOT NULL, last_offset BIGINT NOT NULL, last_reason TEXT NOT NULL");
        Create("_tables", "model TEXT NOT NULL");
        Create("_controls", "declaration TEXT, definition TEXT, build BIGINT, paused BIGINT, skips TEXT, known TEXT, cluster BIGINT");

        void Create(string table, string columns) =>
            database.Execute($"CREATE TABLE IF NOT EXISTS {table} (name TEXT PRIMARY KEY, {columns})");
    }

    public static ModelRecord? Find(ModelDatabase database, string name) =>
        Parse(database.Rows($"{Select} WHERE p.name = $0", name)).SingleOrDefault();

    /// <summary>Reads the rows of <see cref="Select"/>.</summary>
    public static List<ModelRecord> Parse(List<object?[]> rows) => [.. rows.GroupBy(row => (string)row[0]!).Select(same =>
    {
        var row = same.First();
        var source = new ModelSource(Enum.Parse<SourceKind>(Text(4), ignoreCase: true), Text(5));
        return new ModelRecord(same.Key, new(Text(1), Text(2)), Number(3), source, new(Number(6), Number(7)), Number(8))
        {
            Skipped = new SkippedEvents(Number(9), new Offset(Number(10)), (string?)row[11]),
            IsPaused = Number(12) != 0,
            BuiltAfter = Number(14),
            Tables = [.. same.Select(each => each[13]).OfType<string>()],
        };

        string Text(int column) => (string)row[column]!;

        long Number(int column) => (long?)row[column] ?? 0;
    })];

    public void Insert(ModelDatabase database)
    {
        database.Execute(
            "INSERT INTO _projections (name, declaration, definition, build, source, topic, position, mark, cluster) "
            + "VALUES ($0, $1, $2, $3, $4, $5, $6, $7, $8)",
            Name, Declaration.Hash, Declaration.Json, Build, Source.Word, Source.Name, At.Position, At.Mark, Cluster);
        foreach (var table in Tables)
        {
            database.Execute("INSERT INTO _tables VALUES ($0, $1) ON CONFLICT (name) DO UPDATE SET model = excluded.model", table, Name);
        }

        if (Skipped.Reason is not null)
        {
            WriteSkipped(database);
        }

        if (BuiltAfter > 0)
        {
            WriteStart(database);
        }
    }

    /// <summary>Gives the table a declaration with the same rows, and its indexes.</summary>
    /// <returns>The record as it is then.</returns>
    public ModelRecord Reindex(ModelDatabase database, Declaration wanted)
    {
        if (wanted.Hash == Declaration.Hash
            || (Declaration.ToSettings(), wanted.ToSettings()) is not ({ } old, { } next)
            || !Declaration.HasRowsOf(next)
            || (!database.IsPostgres && database.TablesOf(Name).Count < Tables.Count))
        {
            return this;
        }

        if (database.IsPostgres)
        {
            // New queries wait behind the drop of an index, so it must not wait long itself.
            database.Execute("SET LOCAL lock_timeout = '2s'");
        }

        // The record is locked before the table, as in a batch.
        database.Execute("UPDATE _projections SET declaration = $0, definition = $1 WHERE name = $2", wanted.Hash, wanted.Json, Name);
        var rules = new RowRules(next, database.IsPostgres);
        database.ReplaceIndexes(rules.Shape, new RowRules(old, database.IsPostgres).Indexes, rules.Indexes);
        return this with { Declaration = wanted };
    }

    /// <summary>Moves the position. Of two writers that began at the same one, only the first commits.</summary>
    /// <exception cref="TablesMovedException">The database does not have this record any more, or the read model is paused.</exception>
    public void MoveTo(ModelDatabase database, Checkpoint next)
    {
        const string Move = "UPDATE _projections SET position = $0, mark = $1 WHERE name = $2 AND declaration = $3 AND build = $4 "
            + "AND position = $5 AND NOT EXISTS (SELECT 1 FROM _controls WHERE name = $2 AND paused = 1)";
        if (database.Execute(Move, next.Position, next.Mark, Name, Declaration.Hash, Build, At.Position) == 0)
        {
            throw new TablesMovedException();
        }
    }

    public void WriteStart(ModelDatabase database) => database.Execute(
        "INSERT INTO _controls (name, build) VALUES ($0, $1) ON CONFLICT (name) DO UPDATE SET build = excluded.build",
        Name + StartSuffix, BuiltAfter);

    public void WriteSkipped(ModelDatabase database) => database.Execute(
        "INSERT INTO _skipped VALUES ($0, $1, $2, $3, $4) ON CONFLICT (name) DO "
        + "UPDATE SET events = excluded.events, last_offset = excluded.last_offset, last_reason = excluded.last_reason",
        Name, Source.Name, Skipped.Count, Skipped.Last.Value, Skipped.Reason);
}
