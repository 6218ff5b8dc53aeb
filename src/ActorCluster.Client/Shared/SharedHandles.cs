using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="ISharedCounter" />
public sealed class SharedCounter : ISharedCounter
{
    private readonly SharedClient _shared;
    private readonly string _path;

    internal SharedCounter(SharedClient shared, string path) => (_shared, _path) = (shared, path);

    /// <inheritdoc />
    public Task<SharedAnswer<long>> IncrementAsync(
        long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default)
    {
        var body = Json.Write(writer => writer.WriteNumber("add", by));
        return _shared.WriteAsync(_path, body, Repetition.OnlyIfNotDone, demand, ValueOf, cancellationToken);
    }

    /// <inheritdoc />
    public Task<SharedAnswer<long>> DecrementAsync(
        long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        IncrementAsync(by == long.MinValue ? by : -by, demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<long>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync(_path, demand, ValueOf, cancellationToken);

    private static long ValueOf(JsonElement value) => value.GetInt64();
}

/// <inheritdoc cref="ISharedFlag" />
public sealed class SharedFlag : ISharedFlag
{
    private readonly SharedClient _shared;
    private readonly string _path;

    internal SharedFlag(SharedClient shared, string path) => (_shared, _path) = (shared, path);

    /// <inheritdoc />
    public Task<SharedAnswer<bool>> EnableAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.WriteAsync(_path, body: null, Repetition.Idempotent, demand, ValueOf, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<bool>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync(_path, demand, ValueOf, cancellationToken);

    private static bool ValueOf(JsonElement value) => value.GetBoolean();
}

/// <inheritdoc cref="ISharedSet" />
public sealed class SharedSet : ISharedSet
{
    private readonly SharedClient _shared;
    private readonly string _path;

    internal SharedSet(SharedClient shared, string path) => (_shared, _path) = (shared, path);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyList<string>>> AddAsync(
        string member, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync([member], [], demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyList<string>>> RemoveAsync(
        string member, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync([], [member], demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyList<string>>> ChangeAsync(
        IReadOnlyList<string> add,
        IReadOnlyList<string> remove,
        SharedDemand demand = default,
        CancellationToken cancellationToken = default)
    {
        var body = Json.Write(writer =>
        {
            writer.WriteTexts("add", add);
            writer.WriteTexts("remove", remove);
        });
        return _shared.WriteAsync(_path, body, Repetition.OnlyIfNotDone, demand, ValueOf, cancellationToken);
    }

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyList<string>>> GetAsync(
        SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync(_path, demand, ValueOf, cancellationToken);

    private static IReadOnlyList<string> ValueOf(JsonElement value) => [.. value.EnumerateArray().Select(member => member.GetString()!)];
}

/// <inheritdoc cref="ISharedMap" />
public sealed class SharedMap : ISharedMap
{
    private readonly SharedClient _shared;
    private readonly string _path;

    internal SharedMap(SharedClient shared, string path) => (_shared, _path) = (shared, path);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> SetAsync(
        string key, string value, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync(new Dictionary<string, string> { [key] = value }, [], demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> RemoveAsync(
        string key, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync(new Dictionary<string, string>(), [key], demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> ChangeAsync(
        IReadOnlyDictionary<string, string> set,
        IReadOnlyList<string> remove,
        SharedDemand demand = default,
        CancellationToken cancellationToken = default)
    {
        var body = Json.Write(writer =>
        {
            writer.WriteStartObject("set");
            foreach (var (key, value) in set)
            {
                writer.WriteString(((Bytes)key).Span, ((Bytes)value).Span);
            }

            writer.WriteEndObject();
            writer.WriteTexts("remove", remove);
        });
        return _shared.WriteAsync(_path, body, Repetition.OnlyIfNotDone, demand, ValueOf, cancellationToken);
    }

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> GetAsync(
        SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync(_path, demand, ValueOf, cancellationToken);

    private static IReadOnlyDictionary<string, string> ValueOf(JsonElement value) =>
        value.EnumerateObject().ToDictionary(entry => entry.Name, entry => entry.Value.GetString()!, StringComparer.Ordinal);
}
