using ActorCluster.AkkaPlugins;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote;
using Akka.Remote.Transport;
using Akka.Streams;
using Microsoft.Extensions.DependencyInjection;
using ThrottleMode = Akka.Remote.Transport.ThrottleMode;

namespace ActorCluster.Bank;

/// <summary>Makes deposits at one branch without end. It reports on standard output, and takes orders from standard input.</summary>
internal sealed class Teller(int branch, Ports ports, IServiceProvider services)
{
    public const int Accounts = 10;

    private readonly ActorSystem _system = services.GetRequiredService<ActorSystem>();
    private readonly ClusterNode _node = services.GetRequiredService<ClusterNode>();
    private readonly IActorRef _accounts = services.GetRequiredService<ActorRegistry>().Get<Account>();
    private volatile string _phase = "whole";

    public async Task RunAsync()
    {
        var cluster = Cluster.Get(_system);
        cluster.RegisterOnMemberRemoved(() => Console.WriteLine("downed"));
        _ = Task.WhenAll(Enumerable.Range(0, Accounts).Select(i => DepositAsync($"account-{i}")));
        var events = PersistenceQuery.Get(_system).ReadJournalFor<ActorClusterReadJournal>(ActorClusterReadJournal.Identifier);
        _ = events.EventsByTag(Account.Tag).RunForeach(
            each => Console.WriteLine($"stored {each.PersistenceId} {each.SequenceNr} {((Deposit)each.Event).Receipt}"),
            _system.Materializer());

        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } line)
        {
            var (order, others) = (line.Split(' ')[0], line.Split(' ').Skip(1).Select(int.Parse));
            if (!others.Any())
            {
                _phase = order;
                continue;
            }

            foreach (var other in others)
            {
                await SetLinkAsync(_node.System, ports.Node(other), order == "cut" ? Blackhole.Instance : Unthrottled.Instance);

                // The application's links stay cut: only the lease can tell the smaller side that it has lost.
                await (order == "cut" ? SetLinkAsync(_system, ports.Application(other), Blackhole.Instance) : Task.CompletedTask);
            }

            Console.WriteLine("obeyed");
        }
    }

    private static Task<bool> SetLinkAsync(ActorSystem system, int port, ThrottleMode mode)
    {
        var remoting = (IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider;
        var address = remoting.DefaultAddress.WithPort(port);
        return remoting.Transport.ManagementCommand(new SetThrottle(address, ThrottleTransportAdapter.Direction.Both, mode));
    }

    private async Task DepositAsync(string account)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500));

        // Shards go to the members that are up when they are first used.
        while (Cluster.Get(_system).State.Members.Count(member => member.Status == MemberStatus.Up) < Ports.Branches)
        {
            await pace.WaitForNextTickAsync();
        }

        for (var count = 1; await pace.WaitForNextTickAsync(); count++)
        {
            var receipt = $"{_phase}/{branch}/{account}/{count}";
            try
            {
                var balance = await _accounts.Ask<long>(new Deposit(account, receipt), TimeSpan.FromSeconds(2));
                Console.WriteLine($"confirmed {account} {balance} {receipt}");
            }
            catch (AskTimeoutException)
            {
                Console.WriteLine($"unanswered {receipt}");
            }
        }
    }
}
