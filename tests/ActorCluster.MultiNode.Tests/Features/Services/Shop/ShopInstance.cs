using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using ActorCluster.Server.Nodes;
using Npgsql;

namespace ActorCluster.MultiNode.Tests.Services.Shop;

/// <summary>A <see cref="ShopHost"/> with its own user, and with links to the cluster and the database that a test can break.</summary>
/// <param name="name">Its user and role in the cluster, and its application name in PostgreSQL.</param>
/// <param name="node">The node's client address.</param>
/// <param name="pooler">PgBouncer's address.</param>
/// <param name="database">The connection string of the database behind it.</param>
internal sealed partial class ShopInstance(string name, string node, string pooler, string database) : IAsyncDisposable
{
    public const string Password = "secret";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private ChildProgram? _program;
    private string _url = "";

    public string Name => name;

    /// <summary>The ID that its current process has logged.</summary>
    public string Id { get; private set; } = "";

    public Relay ClusterLink { get; } = new(node);

    public Relay DatabaseLink { get; } = new(pooler);

    public bool IsRunning => _program is { HasEnded: false };

    public string Log => $"instance {name}:\n{_program?.Output}";

    public async Task StartAsync()
    {
        await (_program?.DisposeAsync() ?? ValueTask.CompletedTask);
        _url = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        var postgres = new NpgsqlConnectionStringBuilder(database)
        {
            Port = IPEndPoint.Parse(DatabaseLink.Address).Port,
            ApplicationName = name,
            NoResetOnClose = true,
        };
        postgres.Remove("Pooling");
        postgres.Remove("Command Timeout");
        var cluster = $"Endpoints={ClusterLink.Address};User={name};Password={Password}";
        string[] arguments = [typeof(ShopHost).Assembly.Location, ShopHost.Command, _url, cluster, postgres.ConnectionString];
        _program = new(new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true });
        await _program.WhenPrintedAsync("Application started");
        Id = LoggedId().Match(_program.Output).Groups["id"].Value;
    }

    /// <summary>The signal only wakes one thread. The others run on, and can end a transaction, until that one gets a core.</summary>
    public Task FreezeAsync()
    {
        UnixSignal.Send(_program!.Id, UnixSignal.Stop);
        return Eventually.HoldsAsync($"instance {name} has stopped", () => File.ReadAllText($"/proc/{_program.Id}/stat").Contains(") T "));
    }

    public void Thaw() => UnixSignal.Send(_program!.Id, UnixSignal.Continue);

    public Task KillAsync() => _program!.KillAsync();

    public Task PlaceAsync(string order) => PostAsync($"orders/{order}");

    /// <summary>A query fails while the table makes no progress, and then shows nothing.</summary>
    public async Task<bool> ShowsPaidAsync(IEnumerable<string> orders)
    {
        using var response = await _http.GetAsync($"{_url}/paid");
        return response.IsSuccessStatusCode && !orders.Except((await response.Content.ReadFromJsonAsync<string[]>())!).Any();
    }

    public Task HoldPaymentsAsync(string prefix) => PostAsync($"bank/hold/{prefix}");

    public Task SetBankAsync(BankState state) => PostAsync($"bank/state/{state}");

    public Task ReleasePaymentsAsync() => PostAsync("bank/release");

    /// <returns>The orders whose activities wait for the bank.</returns>
    public async Task<string[]> ListHeldPaymentsAsync() => (await _http.GetFromJsonAsync<string[]>($"{_url}/bank/held"))!;

    public async ValueTask DisposeAsync()
    {
        await (_program?.DisposeAsync() ?? ValueTask.CompletedTask);
        ClusterLink.Dispose();
        DatabaseLink.Dispose();
        _http.Dispose();
    }

    [GeneratedRegex(@"This is instance (?<id>\S+) of service orders")]
    private static partial Regex LoggedId();

    private async Task PostAsync(string path)
    {
        using var response = await _http.PostAsync($"{_url}/{path}", content: null);
        response.EnsureSuccessStatusCode();
    }
}
