namespace ActorCluster.Client;

/// <summary>
/// Counters, flags, sets and maps that every node reads and writes at once, also if it is cut off from all others. The copies of the nodes
/// converge as soon as they hear each other. A name has 1 to 200 letters, digits and <c>. - _ :</c>.
/// </summary>
public interface ISharedClient
{
    /// <summary>The counter with this name; it is 0 until it is changed.</summary>
    ISharedCounter Counter(string name);

    /// <summary>The flag with this name.</summary>
    ISharedFlag Flag(string name);

    /// <summary>The set with this name; it is empty until something is added.</summary>
    ISharedSet Set(string name);

    /// <summary>The map with this name; it is empty until something is set.</summary>
    ISharedMap Map(string name);

    /// <summary>Everything that the node knows of, by kind and name.</summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<IReadOnlyList<SharedName>> NamesAsync(CancellationToken cancellationToken = default);
}

/// <summary>A number that every node increases and decreases.</summary>
public interface ISharedCounter
{
    /// <summary>Adds to it.</summary>
    /// <param name="by">How much, up to 2^53 - 1.</param>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Gives up. It may be done nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be done.</exception>
    /// <exception cref="ActorClusterException">It was not done.</exception>
    Task<SharedAnswer<long>> IncrementAsync(long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default);

    /// <summary>Takes from it.</summary>
    /// <inheritdoc cref="IncrementAsync" />
    Task<SharedAnswer<long>> DecrementAsync(long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default);

    /// <summary>Reads it.</summary>
    /// <param name="demand">From how many nodes.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">Too few nodes have answered, or none.</exception>
    Task<SharedAnswer<long>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default);
}

/// <summary>Something that is enabled once and stays so.</summary>
public interface ISharedFlag
{
    /// <summary>Enables it for good. Repeating it does no harm.</summary>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Gives up. It may be done nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be done.</exception>
    /// <exception cref="ActorClusterException">It was not done.</exception>
    Task<SharedAnswer<bool>> EnableAsync(SharedDemand demand = default, CancellationToken cancellationToken = default);

    /// <summary>Reads it.</summary>
    /// <inheritdoc cref="ISharedCounter.GetAsync" />
    Task<SharedAnswer<bool>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default);
}

/// <summary>Texts, each at most once. If one node removes a text while another one adds it, it stays.</summary>
public interface ISharedSet
{
    /// <summary>Adds a member. The answer has all members, in ordinal order.</summary>
    /// <inheritdoc cref="ChangeAsync" />
    Task<SharedAnswer<IReadOnlyList<string>>> AddAsync(
        string member, SharedDemand demand = default, CancellationToken cancellationToken = default);

    /// <summary>Removes a member; one that is not there changes nothing.</summary>
    /// <inheritdoc cref="ChangeAsync" />
    Task<SharedAnswer<IReadOnlyList<string>>> RemoveAsync(
        string member, SharedDemand demand = default, CancellationToken cancellationToken = default);

    /// <summary>Adds and removes members in one step. What is in both lists stays.</summary>
    /// <param name="add">The members that are to be there.</param>
    /// <param name="remove">The members that are to go.</param>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Gives up. It may be done nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be done.</exception>
    /// <exception cref="ActorClusterException">It was not done.</exception>
    Task<SharedAnswer<IReadOnlyList<string>>> ChangeAsync(
        IReadOnlyList<string> add,
        IReadOnlyList<string> remove,
        SharedDemand demand = default,
        CancellationToken cancellationToken = default);

    /// <summary>Reads all members.</summary>
    /// <inheritdoc cref="ISharedCounter.GetAsync" />
    Task<SharedAnswer<IReadOnlyList<string>>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default);
}

/// <summary>Texts by key. If two nodes set a key at a time, the later one wins, by the clocks of the nodes.</summary>
public interface ISharedMap
{
    /// <summary>Sets a key. The answer has all entries.</summary>
    /// <inheritdoc cref="ChangeAsync" />
    Task<SharedAnswer<IReadOnlyDictionary<string, string>>> SetAsync(
        string key, string value, SharedDemand demand = default, CancellationToken cancellationToken = default);

    /// <summary>Removes a key; one that is not there changes nothing.</summary>
    /// <inheritdoc cref="ChangeAsync" />
    Task<SharedAnswer<IReadOnlyDictionary<string, string>>> RemoveAsync(
        string key, SharedDemand demand = default, CancellationToken cancellationToken = default);

    /// <summary>Sets and removes keys in one step. What is in both stays.</summary>
    /// <param name="set">The entries that are to be there.</param>
    /// <param name="remove">The keys that are to go.</param>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Gives up. It may be done nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be done.</exception>
    /// <exception cref="ActorClusterException">It was not done.</exception>
    Task<SharedAnswer<IReadOnlyDictionary<string, string>>> ChangeAsync(
        IReadOnlyDictionary<string, string> set,
        IReadOnlyList<string> remove,
        SharedDemand demand = default,
        CancellationToken cancellationToken = default);

    /// <summary>Reads all entries.</summary>
    /// <inheritdoc cref="ISharedCounter.GetAsync" />
    Task<SharedAnswer<IReadOnlyDictionary<string, string>>> GetAsync(
        SharedDemand demand = default, CancellationToken cancellationToken = default);
}
