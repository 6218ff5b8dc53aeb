using System.Collections.Concurrent;
using ActorCluster.Client;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>Callers that compete for three accounts through all instances of the <see cref="AccountApplication"/>.</summary>
internal sealed class AccountLoad : IDisposable
{
    private const int MaxAmount = 20;
    private const int ExamplesPerViolation = 3;

    /// <summary>Longer than a fault, and the minute after which a workflow's lost turn is repeated.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(150);

    /// <summary>More money leaves than arrives, so balances stay near zero and many commands are refused.</summary>
    private static readonly RequestKind[] Mix =
    [
        RequestKind.Deposit, RequestKind.Withdraw, RequestKind.Withdraw, RequestKind.Withdraw, RequestKind.Transfer, RequestKind.Transfer,
        RequestKind.Load,
    ];

    private readonly AccountLedger _ledger;
    private readonly IReadOnlyList<IAccountInstance> _instances;
    private readonly string[] _accounts;
    private readonly ConcurrentQueue<AccountCall> _calls = [];
    private readonly ConcurrentDictionary<string, int> _knownEvents = [];
    private readonly Task _callers;
    private volatile bool _isStopping;

    /// <param name="cluster">The checker's own client.</param>
    /// <param name="instances">A caller stays with one, but repeats a request at the next.</param>
    /// <param name="seed">Decides each caller's requests, and names the accounts. Each load on a cluster needs another.</param>
    /// <param name="pace">The shortest time between two requests of a caller.</param>
    /// <param name="callers">How many callers send commands to each instance.</param>
    public AccountLoad(IActorCluster cluster, IReadOnlyList<IAccountInstance> instances, int seed, TimeSpan pace, int callers = 2)
    {
        _ledger = new(cluster);
        _instances = instances;
        _accounts = [$"ann-{seed}", $"bob-{seed}", $"eve-{seed}"];
        _callers = Task.Run(() => RunCallersAsync(seed, pace, callers));
    }

    public int Count => _calls.Count;

    /// <summary>Waits until so many further requests have ended.</summary>
    public Task WhenAnsweredAsync(int requests)
    {
        var target = Count + requests;
        return Eventually.HoldsAsync($"{requests} requests for accounts end", () => Count >= target || _callers.IsCompleted);
    }

    /// <summary>All nodes and instances must run.</summary>
    /// <returns>The promises that were broken; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        _isStopping = true;
        try
        {
            await _callers;

            // An append that is still in flight expects an earlier version, so it cannot follow these deposits.
            await AskEverywhereAsync("seal", RequestKind.Deposit);
            await _ledger.WhenSettledAsync(Timeout);
            List<Posting> postings = [];
            foreach (var account in _accounts)
            {
                var stream = await _ledger.ReadAsync(account);
                _knownEvents[account] = stream.Count;
                postings.AddRange(stream);
            }

            await AskEverywhereAsync("state", RequestKind.Load);
            await AskEverywhereAsync("row", RequestKind.Query);
            var kinds = new AccountHistory(_calls, postings).FindViolations().GroupBy(violation => violation.Split(':')[0]).ToList();
            return kinds.Count == 0 ? null : string.Join('\n', kinds.SelectMany(kind => kind.Take(ExamplesPerViolation)));
        }
        catch (Exception broken) when (broken is XunitException or ActorClusterException)
        {
            return $"accounts: {broken.Message}";
        }
    }

    public void Dispose() => _isStopping = true;

    /// <summary>Counts the requests by their outcome.</summary>
    public override string ToString() => string.Join(
        ", ", _calls.CountBy(call => call.Reply.Outcome).OrderBy(same => same.Key).Select(same => $"{same.Value} {same.Key}"))
        .ToLowerInvariant();

    /// <summary>Queries have callers of their own, so that commands go on while another instance takes the table over.</summary>
    private async Task RunCallersAsync(int seed, TimeSpan pace, int callers)
    {
        await AskEverywhereAsync("open", RequestKind.Deposit);
        var seeds = new Random(seed);
        await Task.WhenAll(
            from home in Enumerable.Range(0, _instances.Count)
            from caller in Enumerable.Range(0, callers + 1)
            let name = $"{seed}-{home}-{caller}"
            select caller == 0
                ? RunCallerAsync(name, home, [RequestKind.Query], new(seeds.Next()), 3 * pace)
                : RunCallerAsync(name, home, Mix, new(seeds.Next()), pace));
    }

    private async Task RunCallerAsync(string name, int home, RequestKind[] kinds, Random random, TimeSpan pace)
    {
        using var timer = new PeriodicTimer(pace);
        for (var number = 1; await timer.WaitForNextTickAsync() && !_isStopping; number++)
        {
            string[] accounts = [.. _accounts];
            random.Shuffle(accounts);
            var kind = kinds[random.Next(kinds.Length)];
            await AskAsync(home, new($"{name}-{number}", kind, accounts[0], random.Next(1, MaxAmount + 1), accounts[1])
            {
                IsRepeatable = random.Next(4) > 0,
                UsesMutableClass = random.Next(2) == 0,
            });
        }
    }

    private Task AskEverywhereAsync(string purpose, RequestKind kind) => Task.WhenAll(
        from home in Enumerable.Range(0, _instances.Count)
        from account in _accounts
        select AskAsync(home, new($"{purpose}-{account}-{home}", kind, account, MaxAmount / 2)));

    private async Task AskAsync(int instance, AccountRequest request)
    {
        var knownEvents = _knownEvents.GetValueOrDefault(request.Account);
        AccountReply? last = null;
        try
        {
            await Eventually.GetAsync("a reply", AttemptAsync, everyMs: 20, Timeout).WaitAsync(Timeout);
        }
        catch (Exception late) when (late is TimeoutException or XunitException)
        {
            Assert.Fail($"{request} has no outcome after {Timeout.TotalSeconds} s. {last?.Error}");
        }

        Assert.True(last!.Outcome != RequestOutcome.Crashed, $"{request} has thrown {last.Error}");
        var seenEvents = last.Seen?.Events ?? 0;
        _knownEvents.AddOrUpdate(request.Account, seenEvents, (_, known) => Math.Max(known, seenEvents));
        _calls.Enqueue(new(request, knownEvents, last));

        async Task<AccountReply?> AttemptAsync()
        {
            last = await _instances[instance++ % _instances.Count].SendAsync(request);
            return last.Outcome == RequestOutcome.Unknown && request.IsRepeatable ? null : last;
        }
    }
}
