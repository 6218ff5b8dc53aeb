using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Settings;
using OriginalTime = ActorCluster.Client.Topics.OriginalTime;

namespace ActorCluster.ReadModels;

/// <summary>A read model in C#. Derive from <see cref="Projection{T}"/>.</summary>
public abstract class Projection
{
    /// <summary>
    /// Makes the tables, views and indexes. It is called before the first event, and again when everything is to be built anew: it then
    /// works beside what it made before, and uses the same names.
    /// </summary>
    /// <param name="tables">The open transaction.</param>
    protected abstract void Create(ProjectionTables tables);

    internal void CreateIn(ProjectionTables tables) => Awaited(Create, AsyncVoidCall.IsNeededFor(Create))(tables);

    private protected static Action<ProjectionTables> Awaited(Action<ProjectionTables> call, bool isAsync) =>
        isAsync ? tables => AsyncVoidCall.Run(() => call(tables)) : call;

    /// <summary>Reads an event, outside of the transaction.</summary>
    /// <returns>What the event changes; null if it is passed over.</returns>
    /// <exception cref="JsonException">Its data are no such object.</exception>
    internal abstract Action<ProjectionTables>? Read(Event source, ProjectionClass model, bool retracts, bool isDeleted);
}

/// <summary>
/// A read model in C#: it follows a topic, and keeps tables of this node's read-model database up to date. Its class has a
/// <see cref="ProjectionAttribute"/>. What it writes and its position in the topic are committed together, so that each event counts once,
/// whatever crashes.
/// </summary>
/// <typeparam name="T">The class of the events, or their base type. The application's JSON options apply.</typeparam>
/// <example>
/// <code>
/// [Projection("sales", topic: "orders", EventType = "placed")]
/// public sealed class Sales(IPrices prices) : Projection&lt;Order&gt;
/// {
///     protected override void Create(ProjectionTables tables) =>
///         tables.Execute("CREATE TABLE sales (item TEXT PRIMARY KEY, total INTEGER NOT NULL)");
///
///     protected override void Apply(ProjectedEvent&lt;Order&gt; placed, ProjectionTables tables) =>
///         tables.Execute(
///             "INSERT INTO sales VALUES ($0, $1) ON CONFLICT DO UPDATE SET total = total + excluded.total",
///             placed.Data.Item,
///             prices.Of(placed.Data.Item));
/// }
/// </code>
/// </example>
public abstract class Projection<T> : Projection
{
    private bool? _isAsync;

    /// <summary>
    /// Takes the next event into the tables. It runs in a transaction that other read models wait for: have it return soon, and change
    /// nothing but the tables. If it throws, nothing of the event is kept, and it is called again later.
    /// </summary>
    /// <param name="next">The event.</param>
    /// <param name="tables">The open transaction.</param>
    protected abstract void Apply(ProjectedEvent<T> next, ProjectionTables tables);

    /// <summary>
    /// Takes back what <see cref="Apply"/> made of a version of a key or a saga. It is called before the next version is applied, and
    /// for a deletion; never for a topic. By default it does nothing.
    /// </summary>
    /// <param name="previous">The version that was applied last.</param>
    /// <param name="tables">The open transaction.</param>
    protected virtual void Retract(ProjectedEvent<T> previous, ProjectionTables tables)
    {
    }

    /// <summary>
    /// Deletes the rows of a key for a tombstone: a topic's event that has a key, and whose data is <c>null</c> or empty. Without an
    /// override, tombstones count as skipped, and a rebuild from a compacted topic gives other rows.
    /// </summary>
    /// <param name="key">The deleted key.</param>
    /// <param name="tables">The open transaction.</param>
    protected virtual void ApplyTombstone(string key, ProjectionTables tables)
    {
    }

    internal sealed override Action<ProjectionTables>? Read(Event source, ProjectionClass model, bool retracts, bool isDeleted)
    {
        var isTopic = model.Source.Kind == SourceKind.Topic;
        var hasType = (model.Declaration.EventType ?? source.Type) == source.Type;
        if (isTopic && source.Key.Length > 0 && Compactor.IsTombstone(source))
        {
            return ReadTombstone(source.Key, isWanted: hasType || source.Type.Length == 0);
        }

        if (!isTopic && !hasType)
        {
            return null;
        }

        var data = isTopic ? ProjectionReader.Of(GetType()).Read(source, model, ReadPlain) : ReadPlain();
        if (data is null)
        {
            return null;
        }

        var at = DateTimeOffset.FromUnixTimeMilliseconds(source.AtUnixMs);
        var next = new ProjectedEvent<T>((T)data, source.Offset, at, source.Type, source.Key)
        {
            IsDeleted = isDeleted,
            OriginalAt = OriginalTime.In(source.Headers) ?? at,
        };
        _isAsync ??= AsyncVoidCall.IsNeededFor(Apply) || AsyncVoidCall.IsNeededFor(Retract);
        return Awaited(retracts ? tables => Retract(next, tables) : tables => Apply(next, tables), _isAsync.Value);

        object ReadPlain()
        {
            if (!Utf8.IsValid(source.Data.Span))
            {
                throw new JsonException("its data is not UTF-8");
            }

            return Deserialize(ParsedEvent.WithoutMark(source.Data), model, retracts) ?? throw new JsonException("its data is null");
        }
    }

    private Action<ProjectionTables>? ReadTombstone(string key, bool isWanted)
    {
        var apply = ApplyTombstone;
        if (apply.Method.DeclaringType != typeof(Projection<T>))
        {
            return Awaited(tables => apply(key, tables), AsyncVoidCall.IsNeededFor(apply));
        }

        return isWanted ? throw new JsonException($"its data is null: override {nameof(ApplyTombstone)} to delete its key's rows") : null;
    }

    /// <summary>Reads only the public setters and the constructor; null if they do not fit either.</summary>
    private static object? PartOf(ReadOnlyMemory<byte> text)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(JsonText.EscapeHalves(text).Span, JsonSerializerOptions.Web);
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    private static T? Deserialize(ReadOnlyMemory<byte> text, ProjectionClass model, bool retracts)
    {
        var kind = model.Source.Kind;
        try
        {
            return kind == SourceKind.Keys ? model.Values.ReadKeyValue<T>(text) : model.Values.Read<T>(text);
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException && kind != SourceKind.Topic && PartOf(text) is T part)
        {
            // Earlier releases applied this part of a version, so it must be retracted. A new version stops the read model instead of
            // being skipped, because a skipped one would be retracted too.
            return retracts ? part : throw new NotSupportedException(cause.Message, cause);
        }
        catch (NotSupportedException cause) when (cause.Message.Contains("must specify a type discriminator", StringComparison.Ordinal))
        {
            // Only the message tells this fault of one event from a type that can never be read, which must stop the read model.
            throw new JsonException(cause.Message, cause);
        }
    }
}

/// <summary>An event of a topic, as a projection takes it.</summary>
/// <param name="Data">Its data.</param>
/// <param name="Offset">Its place in the topic: 1, 2, 3, …</param>
/// <param name="At">When it was published, by the clock of the node that took it.</param>
/// <param name="Type">What happened.</param>
/// <param name="Key">What it happened to.</param>
public sealed record ProjectedEvent<T>(T Data, Offset Offset, DateTimeOffset At, string Type, string Key)
{
    /// <summary>For a version that is retracted: its key or saga was deleted.</summary>
    public bool IsDeleted { get; init; }

    /// <summary>When it first happened: the time that an import has brought along, or else <see cref="At"/>.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public DateTimeOffset OriginalAt { get; init; } = At;
}
