using System.Diagnostics;
using System.Text.Json;
using ActorCluster.TemplateShop;

namespace ActorCluster.Benchmarks.Orders;

/// <summary>Runs <see cref="ShopProgram"/> in a process of its own, so that two releases can take turns.</summary>
internal sealed class ShopProcess(Process process) : IOrderLoad
{
    public static async Task<IOrderLoad> StartAsync(string name, string program, ShopSettings settings)
    {
        var start = new ProcessStartInfo("dotnet", [program, JsonSerializer.Serialize(settings)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var shop = new ShopProcess(Process.Start(start)!);
        Console.WriteLine($"{name}: {await shop.ReadAsync()}");
        return shop;
    }

    public async Task<double> MeasureAsync(int callers, double seconds) =>
        double.Parse(await AskAsync($"{ShopProgram.Measure} {callers} {seconds}"));

    public async Task<int> VerifyAsync() => int.Parse(await AskAsync(ShopProgram.Verify));

    public async ValueTask DisposeAsync()
    {
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private async Task<string> AskAsync(string request)
    {
        await process.StandardInput.WriteLineAsync(request);
        return await ReadAsync();
    }

    private async Task<string> ReadAsync() =>
        await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("the shop has ended with the error above");
}
