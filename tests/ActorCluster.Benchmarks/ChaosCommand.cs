using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Benchmarks.Payments;
using ActorCluster.Benchmarks.Waits;
using ActorCluster.Core.Histories;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Faults.Accounts;

namespace ActorCluster.Benchmarks;

/// <summary>
/// <c>chaos</c>: three to five node processes under load, one fault after the other, and a check of what the clients of the log, of registers and of a shared counter have recorded after each. With root, every node has a
/// network namespace of its own, and the network is cut too, and disks fill up. Snapshots are taken and sent all the time.
/// Two instances of an application with accounts run throughout, and have faults of their own.
/// </summary>
internal static class ChaosCommand
{
    /// <summary>Snapshots all the time, of a state that stays small enough for that.</summary>
    public const string Settings = OrderLoad.Settings + """
        actorcluster {
          snapshot.entries = 300
          raft.compaction { tail-entries = 100, max-chunk-bytes = 64KiB }
          keys.keep-revisions = 50000
          sagas.keep-ended = 3m
        }
        """;

    /// <summary>Short absences are served from the journal, and long ones by a snapshot.</summary>
    public const string ShortHold = "\nactorcluster.raft.hold.max-bytes = 1MiB\n";

    private const int Spares = 2;

    /// <summary>Keeps the accounts' seeds of two runs apart.</summary>
    private const int MaxRounds = 10_000;

    /// <summary>Of each round: a fault that is to fail nothing fails little, and that is what one wants to read.</summary>
    private const int ErrorsShown = 3;

    private static readonly ReadLevel[] Levels = Enum.GetValues<ReadLevel>();

    public static Command Create()
    {
        var minutes = new Option<double>("--minutes") { Description = "How long", DefaultValueFactory = _ => 10 };
        var seed = new Option<int>("--seed") { Description = "Decides which faults strike, in which order and for how long", DefaultValueFactory = _ => 1 };
        var clients = new Option<int>("--clients") { Description = "Plain clients, and C# callers", DefaultValueFactory = _ => 8 };
        var only = new Option<string?>("--only") { Description = "Only faults that have this in their name" };
        var sql = new Option<bool>("--sql") { Description = "Journals with Akka.Persistence.Sql" };
        var command = new Command("chaos", "Kills, stops and cuts off nodes under load and checks every promise")
        {
            minutes, seed, clients, only, sql,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            TimeSpan.FromMinutes(parsed.GetValue(minutes)), parsed.GetValue(seed), parsed.GetValue(clients), parsed.GetValue(only) ?? "",
            (parsed.GetValue(sql) ? FaultCluster.SqlJournal : "") + Settings + ShortHold, cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        TimeSpan length, int seed, int clients, string only, string settings, CancellationToken cancellation)
    {
        var network = NamespaceNetwork.IsPossible ? new NamespaceNetwork(3 + Spares, AccountDeployment.Names.Count) : null;
        Console.WriteLine(network is null ? "without root: no cuts of the network, no full disk" : "a network namespace for each node");
        var random = new Random(seed);
        var clock = Stopwatch.StartNew();
        var (rounds, operations, unanswered) = (0, 0L, 0L);
        var answered = Levels.ToDictionary(level => level, _ => 0L);
        await using var cluster = await FaultCluster.StartAsync(network, settings, Spares, servesKafka: true);
        await using var deployment = new AccountDeployment(cluster, network);
        await deployment.StartAsync();
        await using var shop = await ShopDeployment.StartAsync(cluster);
        await using var watchers = await WaitDeployment.StartAsync(cluster);
        using var services = new ServiceFaults(cluster, deployment, network);
        Fault[] faults = [.. Fault.Of(network).Concat(deployment.Faults).Concat(services.All).Where(each => each.Name.Contains(only, StringComparison.Ordinal))];
        while (clock.Elapsed < length && !cancellation.IsCancellationRequested)
        {
            var fault = faults[rounds % faults.Length == 0 ? Shuffle(faults, random) : rounds % faults.Length];
            using var accounts = deployment.StartLoad((seed * MaxRounds) + rounds);
            var broken = await StrikeWithLoginsAsync(accounts, fault, random);
            if (broken is not null) return await ReportAsync($"{fault.Name}: {broken}", [], cluster, deployment);
            using var orders = await OrderLoad.StartAsync(cluster, rounds);
            var kafka = await KafkaLoad.StartAsync(cluster, rounds);
            var load = Workload.Start(cluster, clients);
            var side = SideLoad.Start(cluster, rounds);
            var actor = new ActorLoad(cluster, rounds);
            var payments = shop.StartLoad((seed * MaxRounds) + rounds);
            var waits = watchers.StartLoad((seed * MaxRounds) + rounds);
            broken = await StrikeAsync(cluster, load, accounts, fault, random);
            try
            {
                broken ??= await Verdicts.FirstBrokenAsync(
                    side.StopAndJudgeAsync(), actor.StopAndJudgeAsync(), orders.StopAndJudgeAsync(), kafka.StopAndJudgeAsync(),
                    accounts.StopAndJudgeAsync(), payments.StopAndJudgeAsync(), waits.StopAndJudgeAsync());
            }
            catch (Client.ActorClusterException gaveUp)
            {
                broken = $"a client that outlasts any one fault has given up: {gaveUp}";
            }

            rounds++;
            operations += load.Count + side.Count + orders.Count + kafka.Count + accounts.Count + payments.Count + waits.Count;
            unanswered += load.Errors.Count;
            foreach (var level in Levels) answered[level] += load.CountAnswered(level);
            Console.WriteLine($"{clock.Elapsed:h\\:mm\\:ss} round {rounds}: {fault.Name}: {cluster.Nodes.Count} members, {load.Count} operations, {load.Errors.Count} unanswered; accounts: {accounts}; orders: {payments}; waits: {waits}; {(broken is null ? "ok" : "BROKEN")}");
            foreach (var error in load.Errors.Take(ErrorsShown)) Console.WriteLine($"      {error}");
            if (broken is not null) return await ReportAsync(broken, load.Errors, cluster, deployment);
        }

        Console.WriteLine($"reads answered: {string.Join(", ", Levels.Select(level => $"{level.ToString().ToLowerInvariant()} {answered[level]}"))}");
        Console.WriteLine($"{rounds} rounds, {operations} operations, {unanswered} without an answer, {cluster.SnapshotsReceived} snapshots sent to nodes that were away; every promise was kept");
        return 0;
    }

    /// <returns>The exit code.</returns>
    private static async Task<int> ReportAsync(
        string broken, IEnumerable<string> errors, FaultCluster cluster, AccountDeployment deployment)
    {
        var report = Path.Combine(Path.GetTempPath(), $"actorcluster-chaos-{Environment.ProcessId}.txt");
        await File.WriteAllTextAsync(report, $"{broken}\n\n{string.Join('\n', errors)}\n\n{cluster.Log}\n\n{deployment.Log}");
        Console.WriteLine($"{broken}\nwhat the nodes and instances have printed: {report}");
        return 1;
    }

    /// <summary>What was broken, in words; null where nothing was.</summary>
    private static async Task<string?> StrikeWithLoginsAsync(AccountLoad accounts, Fault fault, Random random)
    {
        if (fault.StrikeWithLoginsAsync is not { } strike)
        {
            return null;
        }

        try
        {
            await accounts.WhenAnsweredAsync(20);
            await strike(random);
            return null;
        }
        catch (Exception e) when (e is Xunit.Sdk.XunitException or Client.ActorClusterException)
        {
            return e.Message;
        }
    }

    private static int Shuffle(Fault[] faults, Random random)
    {
        random.Shuffle(faults);
        return 0;
    }

    /// <summary>What was broken, in words; null where nothing was.</summary>
    private static async Task<string?> StrikeAsync(FaultCluster cluster, Workload load, AccountLoad accounts, Fault fault, Random random)
    {
        try
        {
            await Task.WhenAll(load.WhenWritingAsync(), accounts.WhenAnsweredAsync(20));
            await fault.StrikeAsync(new Target(cluster, load, random));
            await cluster.WhenServingAsync();
            await Task.WhenAll(load.WhenWritingAsync(), load.WhenLibraryWritesAsync());
        }
        catch (Exception e) when (e is Xunit.Sdk.XunitException or InvalidOperationException or TimeoutException)
        {
            return $"{e.Message}\n{await load.StopAndJudgeAsync()}";
        }

        return await load.StopAndJudgeAsync();
    }
}
