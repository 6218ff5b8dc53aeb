using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>Two processes of the <see cref="AccountApplication"/> with one database, and the faults that can strike them.</summary>
internal sealed class AccountDeployment : IAsyncDisposable
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(150);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-accounts-");
    private readonly ConcurrentQueue<string> _log = [];
    private readonly ActorClusterClient _client;
    private readonly AccountProcess[] _instances;

    public AccountDeployment(FaultCluster cluster)
    {
        _client = new(cluster.Calls());
        var connection = AccountApplication.CreateDatabase(Path.Combine(_folder.FullName, "accounts.db"));
        string[] arguments = [typeof(AccountProgram).Assembly.Location, AccountProgram.Command, cluster.Endpoints, connection];
        var start = new ProcessStartInfo("dotnet", arguments);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        _instances = [InstanceOf("a"), InstanceOf("b")];

        AccountProcess InstanceOf(string name) =>
            new(() => cluster.Inside(() => Process.Start(start)!), line => _log.Enqueue($"instance {name}: {line}"));
    }

    public string Log => string.Join('\n', _log);

    /// <summary>The long freeze outlasts the table's lock, so an instance wakes up with work that the other has taken over.</summary>
    public IReadOnlyList<Fault> Faults =>
    [
        new("kill -9 of an instance", target => RestartAsync(target, AnyOf(target))),
        new("kill -9 of both instances", target => RestartAsync(target, _instances)),
        new("an instance is frozen briefly", target => FreezeAsync(target, 200, 5000, AnyOf(target))),
        new("each instance is frozen for long", target => FreezeAsync(target, 12_000, 14_000, _instances)),
    ];

    public Task StartAsync() => StartAsync(_instances);

    public AccountLoad StartLoad(int seed) => new(_client, _instances, seed, Pace);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(instance => instance.KillAsync()));
        _client.Dispose();
        _folder.Delete(recursive: true);
    }

    private static Task StartAsync(AccountProcess[] instances)
    {
        Array.ForEach(instances, instance => instance.Start());
        return Task.WhenAll(instances.Select(instance => instance.WhenStartedAsync()));
    }

    private static async Task RestartAsync(Target target, params AccountProcess[] instances)
    {
        await Task.WhenAll(instances.Select(instance => instance.KillAsync()));
        await target.LastAsync(0, 1500);
        await StartAsync(instances);
    }

    private static async Task FreezeAsync(Target target, int leastMs, int mostMs, params AccountProcess[] inTurn)
    {
        foreach (var instance in inTurn)
        {
            instance.Freeze();
            await target.LastAsync(leastMs, mostMs);
            instance.Thaw();
            await target.LastAsync(500, 1500);
        }
    }

    private AccountProcess AnyOf(Target target) => _instances[target.Random.Next(_instances.Length)];
}
