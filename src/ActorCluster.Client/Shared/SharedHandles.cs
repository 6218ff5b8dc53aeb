using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="ISharedCounter" />
internal sealed class SharedCounter : ISharedCounter
{
    private readonly SharedClient _shared;
    private readonly string _path;

    internal SharedCounter(SharedClient shared, string path) => (_shared, _path) = (shared, path);

    /// <inheritdoc />
    public Task<SharedAnswer<long>> IncrementAsync(
        long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.WriteAsync<long>(_path, Json.Of(new { add = by }), Repetition.OnlyIfNotDone, demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<long>> DecrementAsync(
        long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        IncrementAsync(by == long.MinValue ? by : -by, demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<long>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync<long>(_path, demand, cancellationToken);
}

/// <inheritdoc cref="ISharedFlag" />
internal sealed class SharedFlag : ISharedFlag
{
    private readonly SharedClient _shared;
    private readonly string _path;

    internal SharedFlag(SharedClient shared, string path) => (_shared, _path) = (shared, path);

    /// <inheritdoc />
    public Task<SharedAnswer<bool>> EnableAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.WriteAsync<bool>(_path, body: null, Repetition.Idempotent, demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<bool>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync<bool>(_path, demand, cancellationToken);
}

/// <inheritdoc cref="ISharedSet" />
internal sealed class SharedSet : ISharedSet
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
        CancellationToken cancellationToken = default) =>
        _shared.WriteAsync<IReadOnlyList<string>>(_path, Json.Of(new { add, remove }), Repetition.OnlyIfNotDone, demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyList<string>>> GetAsync(
        SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync<IReadOnlyList<string>>(_path, demand, cancellationToken);
}

/// <inheritdoc cref="ISharedMap" />
internal sealed class SharedMap : ISharedMap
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
        CancellationToken cancellationToken = default) =>
        _shared.WriteAsync<IReadOnlyDictionary<string, string>>(
            _path, Json.Of(new { set, remove }), Repetition.OnlyIfNotDone, demand, cancellationToken);

    /// <inheritdoc />
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> GetAsync(
        SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _shared.ReadAsync<IReadOnlyDictionary<string, string>>(_path, demand, cancellationToken);
}
