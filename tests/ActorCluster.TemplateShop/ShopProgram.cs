using System.Reflection;
using System.Text.Json;
using ActorCluster.Client;

namespace ActorCluster.TemplateShop;

/// <param name="Handlers">The consumer's concurrency; null for the template's.</param>
/// <param name="OrdersPerBurst">How many orders the callers place before they wait for the rows.</param>
/// <param name="Endpoints">Null for an embedded node.</param>
/// <param name="Postgres">The table's connection string; null for SQLite.</param>
internal sealed record ShopSettings(int? Handlers, int OrdersPerBurst, string? Endpoints = null, string? Postgres = null)
{
    /// <summary>The time that each charge takes.</summary>
    public TimeSpan BankLatency { get; init; }

    /// <summary>How many charges may run at once; null for the default.</summary>
    public int? Charges { get; init; }
}

/// <summary>Serves an <see cref="IOrderLoad"/> to the parent process: one line of output for each line of input, until that ends.</summary>
internal static class ShopProgram
{
    public const string Measure = "measure";
    public const string Verify = "verify";

    private static async Task Main(string[] arguments)
    {
        var replies = Console.Out;
        Console.SetOut(Console.Error);
        var settings = JsonSerializer.Deserialize<ShopSettings>(arguments.Single())!;
        await using var load = new OrderLoad(await OwnShop.StartAsync(settings), settings.OrdersPerBurst);
        var version = typeof(IActorCluster).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;
        replies.WriteLine($"version {version}{AppContext.GetData("ActorCluster.Commit")}, handlers: {HandlerConcurrency.Registered}");

        // A read of the console blocks, and must not take a thread from the pool.
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } line)
        {
            var reply = line.Split(' ') switch
            {
                [Measure, var callers, var seconds] => await load.MeasureAsync(int.Parse(callers), double.Parse(seconds)),
                [Verify] => await load.VerifyAsync(),
                _ => throw new FormatException($"'{line}' is not a request"),
            };
            replies.WriteLine(reply);
        }
    }
}
