using ActorCluster.MultiNode.Tests.Archive;
using ActorCluster.MultiNode.Tests.EntityFrameworkCore;
using ActorCluster.MultiNode.Tests.Faults.Accounts;
using ActorCluster.MultiNode.Tests.Kafka;
using ActorCluster.MultiNode.Tests.Services.Shop;
using ActorCluster.MultiNode.Tests.Services.TwoServices;
using Serilog;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>What this assembly does when it is started as a program, and not by a test runner: it is the process of one role.</summary>
internal static class Program
{
    public static IEnumerable<string> Arguments(TestMethod test, string role, string folder) =>
        [test.Spec.FullName!, test.Name, role, folder];

    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is [OrdersApplication.Command, var endpoints, var connection, var instance])
        {
            return await OrdersApplication.RunAsync(endpoints, connection, int.Parse(instance));
        }

        if (arguments is [AccountProgram.Command, var nodes, var database])
        {
            return await AccountProgram.RunAsync(nodes, database);
        }

        if (arguments is [ShopHost.Command, var url, var cluster, var postgres])
        {
            return await ShopHost.RunAsync(url, cluster, postgres);
        }

        if (arguments is [CountingApplication.Command, var brokers, var stateFolder])
        {
            return await CountingApplication.RunAsync(brokers, stateFolder);
        }

        if (arguments is [Wallet.Command, .. var settings])
        {
            return await Wallet.RunAsync(settings);
        }

        if (arguments is [Storefront.Command, var storefrontEndpoints])
        {
            return await Storefront.RunAsync(storefrontEndpoints);
        }

        if (arguments is [Ledger.Command, var ledgerEndpoints])
        {
            return await Ledger.RunAsync(ledgerEndpoints);
        }

        if (arguments is not [var spec, var method, var role, var folder])
        {
            await Console.Error.WriteLineAsync("This is a test assembly: run it with `dotnet test`.");
            return 2;
        }

        const string Line = "{Timestamp:HH:mm:ss.fff} {Level:u3} {Message:lj}{NewLine}{Exception}";
        Log.Logger = new LoggerConfiguration().WriteTo.Console(outputTemplate: Line).CreateLogger();
        var link = TestLink.Open(role, folder);
        try
        {
            await TestMethod.Parse(spec, method).InvokeAsync();
            throw new InvalidOperationException($"{method} has no part for a role's process");
        }
        catch (Exception failure)
        {
            await link.FailAsync(failure);
            return 1;
        }
    }
}
