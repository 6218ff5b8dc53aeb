using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Tests.Harness;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>The code behind the application's endpoints.</summary>
internal sealed class Teller(IActorCluster cluster, IServiceProvider services, AccountSettings settings) : IAccountInstance
{
    private const int CannotOpenDatabase = 14;

    private static readonly string[] CodesOfFaults =
        [ErrorCodes.OutcomeUnknown, ErrorCodes.Unavailable, ErrorCodes.TooManyRequests, ErrorCodes.NoSpace, ErrorCodes.Conflict];

    private readonly ConcurrentDictionary<string, AccountState> _staleStates = [];
    private readonly ConcurrentDictionary<(string Key, Type Class, long Version), IAccount?> _sharedObjects = [];

    public async Task<AccountReply> SendAsync(AccountRequest request)
    {
        try
        {
            var seen = await (request.UsesMutableClass ? RunAsync<MutableAccount>(request) : RunAsync<Account>(request));
            return new(request.Id, RequestOutcome.Accepted, seen);
        }
        catch (OverdraftException refusal)
        {
            return new(request.Id, RequestOutcome.Refused, refusal.Seen);
        }
        catch (ActorClusterException failure) when (CodesOfFaults.Contains(failure.Code))
        {
            return new(request.Id, RequestOutcome.Unknown, Error: failure.Message);
        }
        catch (SqliteException missing) when (missing.SqliteErrorCode == CannotOpenDatabase && request.Kind == RequestKind.Query)
        {
            return new(request.Id, RequestOutcome.Unknown, Error: missing.Message);
        }
        catch (Exception failure)
        {
            return new(request.Id, RequestOutcome.Crashed, Error: $"{failure}");
        }
    }

    private static AccountState StateOf(IAccount? account) => account?.Read() ?? default;

    /// <summary>Reports a refusal at once, although the commands before it may never be stored.</summary>
    private static async Task<AccountState> RefuseEarlyAsync<T>(
        IAggregateStore<T> accounts, AccountRequest request, Func<T?, IEnumerable<object>> decide)
        where T : class, IAccount
    {
        OverdraftException? first = null;
        var updated = await accounts.UpdateAsync(request.Account, request.Id, account =>
        {
            try
            {
                return first is null ? decide(account) : throw first;
            }
            catch (OverdraftException refusal)
            {
                first = refusal;
                throw;
            }
        });
        return StateOf(updated.State);
    }

    private async Task<AccountState> LoadAsync<T>(IAggregateStore<T> accounts, string id)
        where T : class, IAccount
    {
        var loaded = await accounts.LoadAsync(id);
        return settings.Bug switch
        {
            PlantedBug.SharedObject => StateOf(_sharedObjects.GetOrAdd((id, typeof(T), loaded.Version), loaded.State)),
            PlantedBug.StaleCache => _staleStates.GetOrAdd(id, StateOf(loaded.State)),
            _ => StateOf(loaded.State),
        };
    }

    private async Task<AccountState> RunAsync<T>(AccountRequest request)
        where T : class, IAccount
    {
        var accounts = services.GetRequiredService<IAggregateStore<T>>();
        return request.Kind switch
        {
            RequestKind.Load => await LoadAsync(accounts, request.Account),
            RequestKind.Query => await QueryAsync(request.Account),
            RequestKind.Transfer => await TransferAsync(accounts, request),
            _ when settings.Bug == PlantedBug.EarlyRefusal => await RefuseEarlyAsync(accounts, request, Decide),
            _ when request.IsRepeatable => StateOf((await accounts.UpdateAsync(request.Account, request.Id, Decide)).State),
            _ => StateOf((await accounts.UpdateAsync(request.Account, Decide)).State),
        };

        IEnumerable<object> Decide(T? account)
        {
            if (request.Kind == RequestKind.Deposit)
            {
                return [new Deposited(request.Id, request.Amount)];
            }

            RequireFunds(request, StateOf(account));
            return [new Withdrawn(request.Id, -request.Amount)];
        }
    }

    /// <summary>The receipt is read after the streams. An earlier attempt that commits later than that read causes a conflict.</summary>
    private async Task<AccountState> TransferAsync<T>(IAggregateStore<T> accounts, AccountRequest request)
        where T : class, IAccount
    {
        var receipt = $"transfers/{request.Id}";
        var from = await accounts.LoadAsync(request.Account);
        var to = await accounts.LoadAsync(request.To);
        var seen = StateOf(from.State);
        if (await cluster.Keys.GetAsync(receipt) is not null)
        {
            return seen;
        }

        RequireFunds(request, seen);
        var commit = new AtomicCommit().Put(receipt, "done").AppendUnchecked(from, new Sent(request.Id, -request.Amount));
        if (settings.Bug == PlantedBug.TransferInTwoCommits)
        {
            await cluster.CommitAsync(commit);
            commit = new();
        }

        await cluster.CommitAsync(commit.AppendUnchecked(to, new Received(request.Id, request.Amount)));
        return seen;
    }

    private async Task<AccountState> QueryAsync(string id)
    {
        if (settings.Bug != PlantedBug.QueryWithoutWait)
        {
            await services.GetRequiredService<DbProjections<AccountDb>>().WaitAsync<Account>();
        }

        await using var scope = services.CreateAsyncScope();
        var rows = scope.ServiceProvider.GetRequiredService<AccountDb>().Accounts.AsNoTracking();
        return StateOf(await rows.SingleOrDefaultAsync(row => row.Id == id));
    }

    private void RequireFunds(AccountRequest request, AccountState current)
    {
        var seen = settings.Bug == PlantedBug.DecisionOnStaleState ? _staleStates.GetOrAdd(request.Account, current) : current;
        if (seen.Balance < request.Amount)
        {
            throw new OverdraftException(seen);
        }
    }

    private sealed class OverdraftException(AccountState seen) : Exception("the balance is too low")
    {
        public AccountState Seen => seen;
    }
}
