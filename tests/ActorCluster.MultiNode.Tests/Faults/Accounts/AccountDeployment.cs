using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>Two processes of the <see cref="AccountApplication"/> with one database, and the faults that can strike them.</summary>
internal sealed class AccountDeployment : IAsyncDisposable
{
    public const string Password = "secret";

    private const string DatabaseFile = "accounts.db";

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(150);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-accounts-");
    private readonly ConcurrentQueue<string> _log = [];
    private readonly ActorClusterClient _client;
    private readonly AccountProcess[] _instances;

    /// <param name="cluster">The nodes.</param>
    /// <param name="network">The cluster's network, with a place for each instance; null if the nodes are on loopback.</param>
    public AccountDeployment(FaultCluster cluster, NamespaceNetwork? network = null)
    {
        _client = new(cluster.Calls());
        Directory.CreateDirectory(DatabaseFolder);
        AccountApplication.CreateDatabase(Path.Combine(DatabaseFolder, DatabaseFile));
        _instances = [.. Names.Select(InstanceOf)];

        AccountProcess InstanceOf(string name, int number)
        {
            LinkDatabase(name);
            string[] command =
            [
                .. network?.CommandPrefix(network.PlaceOfApplication(number)) ?? [],
                "dotnet", typeof(AccountProgram).Assembly.Location, AccountProgram.Command,
                $"Endpoints={cluster.Endpoints};User={name};Password={Password}",
                AccountApplication.ConnectionTo(Path.Combine(LinkOf(name), DatabaseFile)),
            ];
            var start = new ProcessStartInfo(command[0], command[1..]);
            start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
            return new(() => Process.Start(start)!, line => _log.Enqueue($"instance {name}: {line}"));
        }
    }

    /// <summary>The instances' names, and their users while authentication is on.</summary>
    public static IReadOnlyList<string> Names { get; } = ["a", "b"];

    public IReadOnlyList<AccountProcess> Instances => _instances;

    public string Log => string.Join('\n', _log);

    /// <summary>The long freeze outlasts the table's lock, so an instance wakes up with work that the other has taken over.</summary>
    public IReadOnlyList<Fault> Faults =>
    [
        new("kill -9 of an instance", target => RestartAsync(target, AnyOf(target))),
        new("kill -9 of both instances", target => RestartAsync(target, _instances)),
        new("an instance is frozen briefly", target => FreezeAsync(target, 200, 5000, AnyOf(target))),
        new("each instance is frozen for long", target => FreezeAsync(target, 12_000, 14_000, _instances)),
    ];

    private string DatabaseFolder => Path.Combine(_folder.FullName, "database");

    /// <summary>Each instance reaches the database through a symbolic link of its own, so one can lose it.</summary>
    public void LinkDatabase(string instance) => Directory.CreateSymbolicLink(LinkOf(instance), DatabaseFolder);

    public void UnlinkDatabase(string instance) => File.Delete(LinkOf(instance));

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

    private string LinkOf(string instance) => Path.Combine(_folder.FullName, instance);

    private AccountProcess AnyOf(Target target) => _instances[target.Random.Next(_instances.Length)];
}
