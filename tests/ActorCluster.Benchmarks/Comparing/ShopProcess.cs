using System.Diagnostics;
using System.Text.Json;
using ActorCluster.TemplateShop;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>An application in a process of its own, which runs <see cref="ShopProgram"/>.</summary>
internal sealed class ShopProcess(Process process) : IShopLoad
{
    public int Id => process.Id;

    /// <param name="program">The arguments of <c>dotnet</c>.</param>
    /// <param name="settings">Become the last argument.</param>
    public static async Task<ShopProcess> StartAsync(IEnumerable<string> program, ShopSettings settings)
    {
        var start = new ProcessStartInfo("dotnet", [.. program, JsonSerializer.Serialize(settings)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var shop = new ShopProcess(Process.Start(start)!);
        ArgumentOutOfRangeException.ThrowIfNotEqual(await shop.ReadAsync(), ShopProgram.Ready);
        return shop;
    }

    public async Task<Sample> MeasureAsync(ShopWork work, double seconds) =>
        JsonSerializer.Deserialize<Sample>(await AskAsync($"{work} {seconds}"))!;

    public async Task<long> VerifyAsync() => long.Parse(await AskAsync(ShopProgram.Verify));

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
