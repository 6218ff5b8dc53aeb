using ActorCluster.Client.Values;
using ActorCluster.Hosting.Testing.Faults;

namespace ActorCluster.Testing;

/// <summary>
/// Runs a test under the faults of at-least-once delivery. The test nodes that the test starts deliver events again, repeat activities
/// and saga steps, and lose the responses of writes that such code makes. A seed picks the same faults every time.
/// </summary>
/// <example>
/// <code>
/// await FaultMode.RunAsync(async faults =>
/// {
///     var bank = new FakeBank();
///     await using var host = await ActorClusterTestHost.StartAsync(services => services.AddBilling(bank));
///     await host.Cluster.Topics.PublishAsync("orders", order);
///     await host.Clock.SettleAsync();
///     Assert.Single(bank.Charges);
/// });
/// </code>
/// </example>
public sealed class FaultMode
{
    private static readonly AsyncLocal<FaultMode?> Current = new();

    private readonly SeededInjector _injector;
    private volatile bool _hasNode;
    private int _requests;

    private FaultMode(int seed)
    {
        Seed = seed;
        _injector = new SeededInjector(new FaultPlan(seed));
    }

    /// <summary>The seed of this run of the test.</summary>
    public int Seed { get; }

    /// <summary>Describes the faults that were injected so far, sorted by the code that they hit.</summary>
    public IReadOnlyList<string> Injected => _injector.Injected;

    /// <summary>Runs a test once for each seed from 1, one run after the other, and stops at the first failure.</summary>
    /// <param name="test">Starts a test node of its own, and creates its own fakes. It fails by throwing.</param>
    /// <param name="seeds">How many seeds; at least 1.</param>
    /// <exception cref="SeedFailedException">The test has failed. The message has the seed and its faults.</exception>
    /// <exception cref="InvalidOperationException">The test has started no test node, or has run no code that faults could hit.</exception>
    public static Task RunAsync(Func<FaultMode, Task> test, int seeds = 20)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(seeds, 1);
        return RunEachAsync(Enumerable.Range(1, seeds), test);
    }

    /// <summary>Runs a test under one seed, to debug a failure or to keep it as a regression test.</summary>
    /// <param name="seed">Any number, such as <see cref="SeedFailedException.Seed"/>.</param>
    /// <param name="test">Starts a test node of its own, and creates its own fakes. It fails by throwing.</param>
    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public static Task RunSeedAsync(int seed, Func<FaultMode, Task> test) => RunEachAsync([seed], test);

    /// <summary>
    /// Calls application code that no consumer, workflow or saga runs, such as the code behind an endpoint. Its writes can lose their
    /// responses. If it then throws, it is called again, as its own callers would do. It is not repeated after a success.
    /// </summary>
    /// <param name="request">Makes the call, each time with the same arguments.</param>
    /// <returns>The result of the call that succeeded.</returns>
    public async Task<T> RetryAsync<T>(Func<Task<T>> request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var hasSucceeded = false;
        var work = new RepeatableWork($"call {Interlocked.Increment(ref _requests)} of {nameof(RetryAsync)}", Attempt: 1)
        {
            IsRecorded = () => hasSucceeded,
        };
        return await _injector.RunAsync(work, _ => CallAsync(), CancellationToken.None);

        async Task<T> CallAsync()
        {
            var result = await request();
            hasSucceeded = true;
            return result;
        }
    }

    /// <inheritdoc cref="RetryAsync{T}"/>
    public Task RetryAsync(Func<Task> request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return RetryAsync(async () =>
        {
            await request();
            return true;
        });
    }

    /// <summary>The faults for a test node that the calling flow is about to start; null outside the fault mode.</summary>
    internal static FaultInjector? Attach()
    {
        Current.Value?._hasNode = true;
        return Current.Value?._injector;
    }

    internal void NoteRestore() => _injector.RecordRestore();

    private static async Task RunEachAsync(IEnumerable<int> seeds, Func<FaultMode, Task> test)
    {
        ArgumentNullException.ThrowIfNull(test);
        var hasRunWork = false;
        foreach (var seed in seeds)
        {
            var faults = new FaultMode(seed);
            await faults.RunOnceAsync(test);
            hasRunWork |= faults._injector.HasRunWork;
        }

        if (!hasRunWork)
        {
            throw new InvalidOperationException(
                "no fault could be injected, because the test ran no handler, activity, saga step or webhook: wait for them with "
                + $"Clock.SettleAsync(), or pass other application code to {nameof(RetryAsync)}");
        }
    }

    private async Task RunOnceAsync(Func<FaultMode, Task> test)
    {
        Current.Value = this;
        try
        {
            await test(this);
        }
        catch (Exception failure)
        {
            throw new SeedFailedException(Seed, Injected, failure);
        }

        if (!_hasNode)
        {
            throw new InvalidOperationException(
                "no fault could be injected, because the test started no test node: call ActorClusterTestHost.StartAsync or "
                + "UseActorClusterTestNode inside the test, once for each seed");
        }
    }
}
