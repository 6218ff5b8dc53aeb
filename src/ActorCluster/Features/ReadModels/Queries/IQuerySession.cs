using System.Globalization;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Queries;

/// <summary>A query with its limits.</summary>
/// <param name="Sql">One SELECT.</param>
/// <param name="Parameters">By name, with or without the first character: $, @ or :.</param>
/// <param name="MaxRows">The answer is cut after so many rows.</param>
/// <param name="MaxBytes">An answer with more is refused.</param>
/// <param name="Timeout">A query that runs longer is stopped.</param>
/// <param name="Cancellation">Stops it.</param>
internal sealed record SqlRequest(
    string Sql, IReadOnlyDictionary<string, object?> Parameters, int MaxRows, long MaxBytes, TimeSpan Timeout,
    CancellationToken Cancellation)
{
    public const string OnlySelect = "only a SELECT on the read models is allowed";

    /// <summary>No event is larger; functions could make larger values, and take all memory.</summary>
    public const int MaxValueBytes = 100_000_000;

    private ILookup<string, string>? _keys;

    /// <summary>The built-in tables that it names.</summary>
    public IReadOnlyList<(TableShape Shape, List<object?[]> Rows)> BuiltIn { get; init; } = [];

    public ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>The value of a parameter as the query writes it. Capital letters count only if two names differ in nothing else.</summary>
    public object? ValueOf(string name)
    {
        _keys ??= Parameters.Keys.ToLookup(key => key, StringComparer.OrdinalIgnoreCase);
        var given = _keys[name].Concat(_keys[name[1..]])
            .OrderByDescending(key => (key == name, key == name[1..])).FirstOrDefault();
        return given is null ? throw new QueryRefusedException($"Must add values for the following parameters: {name}") : Parameters[given];
    }

    public QueryRefusedException TooSlow() =>
        new(string.Create(CultureInfo.InvariantCulture, $"the query was stopped: it took longer than {Timeout.TotalSeconds} s"));

    public QueryRefusedException TooLarge() =>
        new($"the answer has more than {SizeText.Of(MaxBytes)}: narrow the query, or page with limit and offset");
}

/// <summary>A parameter that was a decimal, or a number with a fraction in JSON.</summary>
internal sealed record ExactNumber(decimal Value);

/// <summary>
/// One attempt at a query, in a transaction that cannot write. Its methods throw <see cref="QueryRefusedException"/> or <see
/// cref="ReadUnavailableException"/>.
/// </summary>
internal interface IQuerySession : IAsyncDisposable
{
    /// <summary>The stored tables that the query reads, as the database finds them, without running it.</summary>
    Task<IReadOnlySet<string>> TablesAsync();

    /// <summary>
    /// After <see cref="TablesAsync"/>, the query will read the tables of these records, at their positions or later ones.
    /// </summary>
    Task<List<ModelRecord>> RecordsAsync();

    Task<QueryTable> RunAsync();
}

/// <summary>A query is wrong, or exceeds a limit.</summary>
internal sealed class QueryRefusedException(string message) : Exception(message)
{
    /// <summary>It names a table or a column that does not exist, perhaps not yet.</summary>
    public bool IsOfUnknownName { get; init; }
}

/// <summary>The user may not read the source of a table.</summary>
internal sealed class QueryDeniedException(string message) : Exception(message);
