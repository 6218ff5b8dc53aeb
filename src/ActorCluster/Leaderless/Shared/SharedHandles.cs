using ActorCluster.Core.Shared;

namespace ActorCluster.Shared;

/// <summary>A number that every node increases and decreases.</summary>
internal sealed class SharedCounter
{
    private readonly SharedData _data;
    private readonly string _key;

    internal SharedCounter(SharedData data, string key) => (_data, _key) = (data, key);

    /// <summary>Adds to it.</summary>
    /// <param name="by">How much, up to 2^53 - 1.</param>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Ends the wait, not the write.</param>
    /// <exception cref="CommandFailedException">From every method: it was not done, or it is unknown whether.</exception>
    public Task<SharedAnswer<long>> IncrementAsync(
        long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        by is >= -CounterState.MaxValue and <= CounterState.MaxValue
            ? _data.AskAsync(_key, (state, writer) => Add(state, writer, by), ValueOf, demand, cancellationToken)
            : throw TooLarge();

    /// <summary>Takes from it.</summary>
    /// <param name="by">How much, up to 2^53 - 1.</param>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Ends the wait, not the write.</param>
    public Task<SharedAnswer<long>> DecrementAsync(
        long by = 1, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        IncrementAsync(by == long.MinValue ? by : -by, demand, cancellationToken);

    /// <summary>Reads it.</summary>
    public Task<SharedAnswer<long>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _data.AskAsync(_key, null, ValueOf, demand, cancellationToken);

    private static CounterState Add(SharedState? state, Writer by, long amount) =>
        ((CounterState?)state ?? CounterState.Zero).Add(by, amount) ?? throw TooLarge();

    private static long ValueOf(SharedState? state) => (state as CounterState)?.Value ?? 0;

    private static CommandFailedException TooLarge() =>
        SharedData.Invalid($"a counter, and a change of it, is from -{CounterState.MaxValue} to {CounterState.MaxValue}: nothing was changed");
}

/// <summary>Something that is enabled once and stays so.</summary>
internal sealed class SharedFlag
{
    private readonly SharedData _data;
    private readonly string _key;

    internal SharedFlag(SharedData data, string key) => (_data, _key) = (data, key);

    /// <summary>Enables it for good.</summary>
    /// <exception cref="CommandFailedException">From every method: it was not done, or it is unknown whether.</exception>
    public Task<SharedAnswer<bool>> EnableAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _data.AskAsync(_key, (_, _) => FlagState.Enabled, ValueOf, demand, cancellationToken);

    /// <summary>Reads it.</summary>
    public Task<SharedAnswer<bool>> GetAsync(SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _data.AskAsync(_key, null, ValueOf, demand, cancellationToken);

    private static bool ValueOf(SharedState? state) => state is not null;
}

/// <summary>Texts, each at most once. If one node removes a text while another one adds it, it stays.</summary>
internal sealed class SharedSet
{
    private readonly SharedData _data;
    private readonly string _key;

    internal SharedSet(SharedData data, string key) => (_data, _key) = (data, key);

    /// <summary>Adds members. The answer has all members, in ordinal order.</summary>
    /// <exception cref="CommandFailedException">From every method: it was not done, or it is unknown whether.</exception>
    public Task<SharedAnswer<IReadOnlyList<string>>> AddAsync(
        IReadOnlyList<string> members, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync(SharedData.Texts(members), [], demand, cancellationToken);

    /// <summary>Adds a member.</summary>
    public Task<SharedAnswer<IReadOnlyList<string>>> AddAsync(
        string member, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync([SharedData.Text(member)], [], demand, cancellationToken);

    /// <summary>Removes members; those that are not there change nothing.</summary>
    public Task<SharedAnswer<IReadOnlyList<string>>> RemoveAsync(
        IReadOnlyList<string> members, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync([], SharedData.Texts(members), demand, cancellationToken);

    /// <summary>Removes a member.</summary>
    public Task<SharedAnswer<IReadOnlyList<string>>> RemoveAsync(
        string member, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync([], [SharedData.Text(member)], demand, cancellationToken);

    /// <summary>Reads all members.</summary>
    public Task<SharedAnswer<IReadOnlyList<string>>> GetAsync(
        SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _data.AskAsync(_key, null, ValueOf, demand, cancellationToken);

    /// <summary>Removes and adds members in one step.</summary>
    public Task<SharedAnswer<IReadOnlyList<string>>> ChangeAsync(
        IReadOnlyList<string> add,
        IReadOnlyList<string> remove,
        SharedDemand demand = default,
        CancellationToken cancellationToken = default)
    {
        (add, remove) = (SharedData.Texts(add), SharedData.Texts(remove));
        foreach (var member in add.Concat(remove))
        {
            SharedData.Check("a member", member, 1, SharedData.MaxKeyBytes);
        }

        return remove.Count == 0
            ? _data.AskAsync(_key, Change, ValueOf, demand, cancellationToken)
            : _data.ReadAndChangeAsync(_key, Change, ValueOf, demand, cancellationToken);

        SharedState Change(SharedState? state, Writer by)
        {
            var kept = remove.Aggregate(Entries(state), (entries, member) => entries.Remove(member));
            return add.Aggregate(kept, (entries, member) => entries.Set(by, member, "", 0));
        }
    }

    internal static EntriesState Entries(SharedState? state) => (EntriesState?)state ?? EntriesState.Empty;

    private static IReadOnlyList<string> ValueOf(SharedState? state) => [.. Entries(state).Values.Select(entry => entry.Key)];
}

/// <summary>Texts by key. If two nodes set a key at a time, the later one wins, by the clocks of the nodes.</summary>
internal sealed class SharedMap
{
    private readonly SharedData _data;
    private readonly string _key;

    internal SharedMap(SharedData data, string key) => (_data, _key) = (data, key);

    /// <summary>Sets a key. The answer has all entries, in ordinal order of the keys.</summary>
    /// <exception cref="CommandFailedException">From every method: it was not done, or it is unknown whether.</exception>
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> SetAsync(
        string key, string value, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync(new Dictionary<string, string> { [SharedData.Text(key)] = SharedData.Text(value) }, [], demand, cancellationToken);

    /// <summary>Removes a key; one that is not there changes nothing.</summary>
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> RemoveAsync(
        string key, SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        ChangeAsync(new Dictionary<string, string>(), [SharedData.Text(key)], demand, cancellationToken);

    /// <summary>Reads all entries.</summary>
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> GetAsync(
        SharedDemand demand = default, CancellationToken cancellationToken = default) =>
        _data.AskAsync(_key, null, ValueOf, demand, cancellationToken);

    /// <summary>Removes and sets keys in one step.</summary>
    public Task<SharedAnswer<IReadOnlyDictionary<string, string>>> ChangeAsync(
        IReadOnlyDictionary<string, string> set,
        IReadOnlyList<string> remove,
        SharedDemand demand = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(set);
        (set, remove) = (set.ToDictionary(), SharedData.Texts(remove));
        SharedData.Texts([.. set.Values], nameof(set));
        foreach (var key in set.Keys.Concat(remove))
        {
            SharedData.Check("a key", key, 1, SharedData.MaxKeyBytes);
        }

        foreach (var value in set.Values)
        {
            SharedData.Check("a value", value, 0, SharedData.MaxValueBytes);
        }

        return _data.ReadAndChangeAsync(_key, Change, ValueOf, demand, cancellationToken);

        SharedState Change(SharedState? state, Writer by)
        {
            var kept = remove.Aggregate(SharedSet.Entries(state), (entries, key) => entries.Remove(key));
            return set.Aggregate(kept, (entries, entry) => entries.Set(by, entry.Key, entry.Value, _data.NowUnixMs));
        }
    }

    private static IReadOnlyDictionary<string, string> ValueOf(SharedState? state) =>
        new SortedDictionary<string, string>(SharedSet.Entries(state).Values.ToDictionary(), StringComparer.Ordinal);
}
