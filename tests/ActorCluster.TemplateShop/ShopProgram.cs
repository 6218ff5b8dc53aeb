using System.Text.Json;

namespace ActorCluster.TemplateShop;

/// <param name="TakesOrders">Whether it is the template's service. Otherwise it is a stockroom, which has no workflow.</param>
/// <param name="Endpoints">Null for an embedded node.</param>
/// <param name="Postgres">The table's connection string; null for SQLite.</param>
internal sealed record ShopSettings(bool TakesOrders, string? Endpoints = null, string? Postgres = null);

/// <summary>Serves an <see cref="IShopLoad"/> to the parent process: one line of output for each line of input, until that ends.</summary>
internal static class ShopProgram
{
    public const string Ready = "ready";
    public const string Verify = "verify";

    public static async Task ServeAsync(string settings, Func<ShopSettings, Task<IShopLoad>> start)
    {
        var replies = Console.Out;
        Console.SetOut(Console.Error);
        await using var load = await start(JsonSerializer.Deserialize<ShopSettings>(settings)!);
        await replies.WriteLineAsync(Ready);

        // A read of the console blocks, and must not take a thread from the pool.
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } line)
        {
            await replies.WriteLineAsync(line.Split(' ') switch
            {
                [Verify] => $"{await load.VerifyAsync()}",
                [var work, var seconds] =>
                    JsonSerializer.Serialize(await load.MeasureAsync(Enum.Parse<ShopWork>(work), double.Parse(seconds))),
                _ => throw new FormatException($"'{line}' is not a request"),
            });
        }
    }
}
