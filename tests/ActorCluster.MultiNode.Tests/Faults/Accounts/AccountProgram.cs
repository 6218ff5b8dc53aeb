using System.Text.Json;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>An instance as a process. Requests and replies are lines of JSON. It ends with its input, and so with its parent.</summary>
internal static class AccountProgram
{
    public const string Command = "accounts";

    public static async Task<int> RunAsync(string endpoints, string connection)
    {
        var replies = Console.Out;
        Console.SetOut(Console.Error);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole(lines => lines.TimestampFormat = "HH:mm:ss.fff ").SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddActorClusterClient(endpoints).AddAccounts(connection);
        using var host = builder.Build();
        await host.StartAsync();
        var teller = host.Services.GetRequiredService<Teller>();
        while (Console.ReadLine() is { } line)
        {
            var request = JsonSerializer.Deserialize<AccountRequest>(line)!;
            _ = Task.Run(async () => replies.WriteLine(JsonSerializer.Serialize(await teller.SendAsync(request))));
        }

        return 0;
    }
}
