using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Server.Terminal;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>The commands that secure a node which listens on all addresses.</summary>
public sealed class SecureStartTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private ServedNode _node = null!;

    private string Config => Path.Combine(_folder, "cluster.conf");

    private string Tls => Path.Combine(_folder, "tls");

    public Task InitializeAsync()
    {
        _node = new("n1", $"""
            {ServedNode.Member("n1")}
            actorcluster.listen-host = "0.0.0.0"
            actorcluster.auth.bcrypt-cost = 4
            actorcluster.tls.folder = {HoconWriter.Quote(Tls)}
            """);
        return File.WriteAllTextAsync(Config, _node.Settings);
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Init_makes_the_certificates_and_root_and_one_command_renews_them()
    {
        var password = PasswordIn(await SucceedAsync("init", "--config", Config, "--data", _node.Folder));
        await _node.StartAsync();
        await AssertClosedAsync(password);
        await using var root = ClientOf(password);
        Assert.Equal("+metrics", $"{Assert.Single(await root.Auth.GetPermissionsAsync("metrics")).Key}");
        Assert.Contains("insecure", (await Assert.ThrowsAnyAsync<ActorClusterException>(() => root.Auth.DisableAsync())).Message);

        using var first = X509Certificate2.CreateFromPemFile(Path.Combine(Tls, "n1", "clients.pem"));
        Assert.InRange((first.NotAfter - first.NotBefore).TotalDays, 365, 825);
        Assert.NotNull(first.Extensions.OfType<X509EnhancedKeyUsageExtension>().Single().EnhancedKeyUsages["1.3.6.1.5.5.7.3.1"]);
        var trusted = await File.ReadAllTextAsync(Path.Combine(Tls, "ca.pem"));
        await File.AppendAllTextAsync(Config, $"\n{ServedNode.Member("n2")}\nactorcluster.tls.hosts = [shop.example]");

        await SucceedAsync("certificates", "--config", Config);

        using var renewed = X509Certificate2.CreateFromPemFile(Path.Combine(Tls, "n1", "clients.pem"));
        Assert.True(renewed.MatchesHostname("shop.example") && !first.MatchesHostname("shop.example"));
        Assert.True(File.Exists(Path.Combine(Tls, "n2", "peers.pem")));
        Assert.Equal(trusted, await File.ReadAllTextAsync(Path.Combine(Tls, "ca.pem")));
        await AssertClosedAsync(password);
        Directory.Delete(Path.Combine(Tls, "ca.keys"), recursive: true);
        Assert.Equal(ExitCodes.Refused, (await CommandLine.RunAsync("certificates", "--config", Config)).ExitCode);
    }

    [Fact]
    public async Task A_restore_closes_the_backup_of_an_open_cluster()
    {
        var backup = Path.Combine(_folder, "open.backup");
        await using (var open = await ServedNode.AloneAsync())
        {
            await SucceedAsync("kv", "put", "old", "kept", "--endpoints", open.Client);
            await SucceedAsync("user", "add", "root", "--no-password", "--endpoints", open.Client);
            await SucceedAsync("snapshot", "save", backup, "--endpoints", open.Client);
        }

        var output = await SucceedAsync("snapshot", "restore", backup, "--config", Config, "--data", _node.Folder);
        var password = PasswordIn(output);
        Assert.Contains("leave out --config", output);
        await _node.StartAsync();

        await AssertClosedAsync(password);
        await using var root = ClientOf(password);
        Assert.Equal("kept", $"{(await root.Keys.GetAsync("old"))?.Value}");
    }

    [Fact]
    public async Task An_open_cluster_says_insecure_and_without_that_setting_refuses_clients_until_root_exists()
    {
        await _node.StartAsync("actorcluster.insecure = on");
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.Contains("insecure", await SucceedAsync("status", "--endpoints", _node.Client));
        await _node.StopAsync();

        await SucceedAsync("certificates", "--config", Config);
        await _node.StartAsync();
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await AssertAnonymousIsRefusedAsync();
        Assert.Contains("auth init", ActorCluster.Health.StatusFeature.ReadinessOf(_node.Node.Replica).Objection());

        await AssertClosedAsync(PasswordIn(await SucceedAsync("auth", "init", "--data", _node.Folder)));
    }

    [Fact]
    public async Task A_node_with_a_folder_of_certificates_is_closed_on_the_loopback_too()
    {
        await SucceedAsync("certificates", "--config", Config);
        await _node.StartAsync("actorcluster.listen-host = \"127.0.0.1\"");
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);

        await AssertAnonymousIsRefusedAsync();
    }

    private static string PasswordIn(string output) =>
        output.Split('\n', StringSplitOptions.TrimEntries).Single(line => line.Contains("shown only now")).Split(' ')[^1];

    private static async Task<string> SucceedAsync(params string[] arguments)
    {
        var result = await CommandLine.RunAsync(arguments);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output + result.Error;
    }

    private ActorClusterClient ClientOf(string? password) => new(new ActorClusterClientOptions
    {
        Endpoints = _node.Client,
        CaFile = Path.Combine(Tls, "ca.pem"),
        User = password is null ? null : "root",
        Password = password,
        RetryFor = ServedNode.Patience,
    });

    private async Task AssertAnonymousIsRefusedAsync()
    {
        await using var anonymous = ClientOf(password: null);
        var refusal = await Assert.ThrowsAnyAsync<ActorClusterException>(() => anonymous.Keys.PutAsync("k", "anonymous"));
        Assert.Equal(ErrorCodes.Unauthenticated, refusal.Code);
    }

    private async Task AssertClosedAsync(string password)
    {
        await AssertAnonymousIsRefusedAsync();
        await Eventually.HoldsAsync("the log has logins on", () => _node.Node.Replica.View.Auth.Stored.IsEnabled);
        await Eventually.HoldsAsync("the hash is deleted", () => !File.Exists(Path.Combine(_node.Folder, "first-login")));
        await using var root = ClientOf(password);
        await root.Keys.PutAsync("k", "root");
    }
}
