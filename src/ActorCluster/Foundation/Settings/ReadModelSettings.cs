using System.Text.Json.Serialization;

namespace ActorCluster.Settings;

/// <summary>What a read model follows.</summary>
internal enum SourceKind
{
    Topic,
    Keys,
    Sagas,
}

/// <summary>A topic, the keys with a prefix, or the sagas of a definition.</summary>
internal readonly record struct ModelSource(SourceKind Kind, string Name)
{
    public const string AllSagas = "*";

    public string Word => Kind.ToString().ToLowerInvariant();

    /// <summary>What a position in it is called.</summary>
    public string Unit => Kind switch { SourceKind.Topic => "offset", SourceKind.Keys => "revision", _ => "entry" };

    public override string ToString() => $"{Word} {Name}";
}

/// <summary>A read model of the settings or of an application's class.</summary>
internal interface IReadModel
{
    string Name { get; }

    ModelSource Source { get; }
}

/// <summary>A read model that the settings declare.</summary>
/// <param name="Name">The read model.</param>
/// <param name="Topic">Its topic; the prefix of its keys, or the definition of its sagas, if it follows those.</param>
/// <param name="Table">The table that it fills.</param>
/// <param name="Key">The columns of the primary key, with commas between them.</param>
/// <param name="Columns">The columns, in the order of the declaration.</param>
internal sealed record ReadModelSettings(string Name, string Topic, string Table, string Key, IReadOnlyList<ReadModelColumn> Columns)
    : IReadModel
{
    ModelSource IReadModel.Source => new(Rules.Source, Topic);

    [JsonInclude]
    internal TableRules Rules { get; init; } = new();
}

/// <summary>One column of a read model.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Path">Where its value stands in an event, such as <c>$.a.b</c> or <c>@key</c>; empty for a count.</param>
/// <param name="Type">TEXT, INTEGER, REAL or DECIMAL.</param>
internal sealed record ReadModelColumn(string Name, string Path, string Type)
{
    [JsonInclude]
    internal ColumnRules Rules { get; init; } = new();
}

/// <summary>What a declaration says beyond one upsert for each event. Databases keep it as JSON, so its names must stay.</summary>
internal sealed record TableRules
{
    public SourceKind Source { get; init; }

    public bool IsHistory { get; init; }

    public FilterSettings? Filter { get; init; }

    public FilterSettings? Delete { get; init; }

    public string? Each { get; init; }

    public bool ReplacesList { get; init; }

    public IReadOnlyList<string>? Indexes { get; init; }

    /// <summary>The table shows present keys or sagas: each change first takes back what the version before it has added.</summary>
    [JsonIgnore]
    public bool IsMirror => Source != SourceKind.Topic && !IsHistory;
}

/// <summary>As <see cref="TableRules"/>, for a column.</summary>
internal sealed record ColumnRules(bool Adds = false, FilterSettings? Filter = null, FilterSettings? Subtract = null, int? Scale = null);

/// <summary>Events of one of the types, if any is named, for which all conditions hold.</summary>
internal sealed record FilterSettings(IReadOnlyList<string> Types, IReadOnlyList<string> Where);

/// <summary>The PostgreSQL database of all nodes' read models. It is no record, whose text would show the password.</summary>
internal sealed class PostgresSettings(string connectionString, string schema, TimeSpan takeoverAfter)
{
    public string ConnectionString => connectionString;

    public string Schema => schema;

    public TimeSpan TakeoverAfter => takeoverAfter;
}

/// <summary>Limits of SQL queries. Without a time-out that of requests counts.</summary>
internal sealed record QuerySettings(int MaxRows, TimeSpan? Timeout);
