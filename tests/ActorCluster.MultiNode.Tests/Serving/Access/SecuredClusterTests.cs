using System.Text;
using ActorCluster.Auth.Wire;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Nodes;
using ActorCluster.Serving;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>Three processes with TLS everywhere, required client certificates and authentication, run by command lines.</summary>
public sealed class SecuredClusterTests : IAsyncLifetime
{
    private const string Password = "sécret of app";

    private readonly TestAuthority _authority = new();
    private LocalCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        Array.ForEach(["n1", "n2", "n3"], name => _authority.Issue(name));
        Array.ForEach(["root", "guest"], name => _authority.Issue(name, TestAuthority.ClientAuth));
        _cluster = await LocalCluster.StartAsync(
            $$"""
            actorcluster.tls.clients { {{_authority.Hocon}}, client-certificates = required }
            actorcluster.tls.peers { {{_authority.Hocon}} }
            actorcluster { auth.bcrypt-cost = 4, snapshot.entries = 10 }
            """,
            restart: false);
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _authority.Dispose();
    }

    [FactNeeding("etcdctl")]
    public async Task Users_hold_at_every_node_and_at_one_that_was_repaired()
    {
        var file = Path.Combine(_authority.Folder, "password");
        await File.WriteAllTextAsync(file, Password + "\r\n", Encoding.Unicode);
        await OwnAsync(0, "guest", "user", "add", "root", "--no-password");
        await OwnAsync(0, "guest", "auth", "enable");
        await OwnAsync(0, "root", "user", "add", "app", "--new-password-file", file);
        await EtcdctlAsync(0, "root", "role", "add", "app");
        await OwnAsync(0, "root", "role", "grant-permission", "app", "readwrite", "app/", "--prefix");
        Assert.Contains("[app/, app0) (prefix app/)", await EtcdctlAsync(0, "root", "role", "get", "app"));
        await ChangesHoldAtOnceAtEveryNodeAsync();

        await EtcdctlAsync(0, "root", "user", "grant-role", "app", "app");
        await EtcdctlAsync(0, "guest", "put", "app/a", "1", "--user", $"app:{Password}");
        Assert.Contains("permission denied", await EtcdctlAsync(1, "root", "put", "b", "1", "--user", $"app:{Password}"));
        Assert.Contains("permission denied", await EtcdctlAsync(1, "guest", "get", "app/a"));
        var denied = await OwnAsync(1, "guest", "kv", "get", "b", "--user", "app", "--password-file", file);
        Assert.Contains("app needs read permission for 'b'", denied);
        Assert.DoesNotContain(Password, await OwnAsync(2, "guest", "status", "--user", $"app:{Password}"));
        var status = OwnProcess.Command(["status", .. Options("guest", _cluster.Nodes[0].Client)]);
        await Eventually.HoldsAsync("the status has a leader and TLS addresses", async () =>
            await Tool.RunAsync(status) is { ExitCode: 0 } run && run.Output.Contains($"https://{_cluster.Nodes[2].Client}"));

        await LocalCluster.KillAsync(_cluster.Nodes[2]);
        var layout = _cluster.Layout;
        await OwnAsync(0, "root", "member", "repair", "n3", "--config", layout.SettingsFile, "--data", layout.DataDirectory);
        await using var repaired = NodeOf("n3");
        await repaired.StartAsync();
        await repaired.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.Equal(["app", "root"], repaired.Node.Replica.View.Auth.Current.State.Users.Keys);
        Assert.False(repaired.Node.Replica.Gate.IsOpen);
        Assert.DoesNotContain(Password, _cluster.Log);
    }

    private async Task ChangesHoldAtOnceAtEveryNodeAsync()
    {
        var credentials = new Credentials(Credentials.TlsOf(_authority.Issue("root")));
        using var root = new ClusterClient([.. _cluster.Nodes.Select(node => node.Client)], credentials: credentials);
        using var calls = root.CreateCalls();
        var (auth, login) = (new AuthClient(calls), new AuthenticateRequest { Name = "app", Password = Password });
        var token = (await root.Channels[0]
            .CallAsync("/etcdserverpb.Auth/Authenticate", login, AuthenticateResponse.Parser, default)).Token;
        foreach (var node in Enumerable.Repeat(root.Channels, 5).SelectMany(nodes => nodes))
        {
            await auth.GrantRoleAsync("app", "app");
            await PutAsync(node);
            await auth.RevokeRoleAsync("app", "app");
            Assert.Equal(GrpcStatusCode.PermissionDenied, (await Assert.ThrowsAsync<GrpcException>(() => PutAsync(node))).Code);
        }

        Task PutAsync(GrpcClient node)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("app/t") };
            return node.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser, default, new GrpcMetadata(("token", token)));
        }
    }

    private ServedNode NodeOf(string name) => new(name, _cluster.Layout.Settings);

    private async Task<string> OwnAsync(int exitCode, string certificate, params string[] arguments) =>
        Printed(exitCode, await CommandLine.RunAsync([.. arguments, .. Options(certificate, _cluster.Nodes[0].Client)]));

    private async Task<string> EtcdctlAsync(int exitCode, string certificate, params string[] arguments) =>
        Printed(exitCode, await Tool.RunAsync(
            ForeignProgram.PathOf("etcdctl"), "", [.. arguments, .. Options(certificate, _cluster.Nodes[1].Client)]));

    private string[] Options(string certificate, string endpoint)
    {
        var path = Path.Combine(_authority.Folder, certificate);
        return ["--endpoints", endpoint, "--cacert", _authority.CaFile, "--cert", path + ".pem", "--key", path + ".key"];
    }

    private static string Printed(int exitCode, ToolResult result)
    {
        Assert.True(result.ExitCode == exitCode, result.ToString());
        return result.Output + result.Error;
    }
}
