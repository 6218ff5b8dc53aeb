using System.Diagnostics;
using System.Security.Cryptography;
using ActorCluster.MultiNode.Tests.Grpc;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>A real kube-apiserver on a free local port. It validates and stores objects; no kubelet acts on them.</summary>
internal sealed class KubeApiServer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-kube-").FullName;
    private readonly RealEtcd _etcd = new(1);
    private BackgroundProcess? _server;

    /// <summary>For the test's own files.</summary>
    public string Folder => _folder;

    public async Task StartAsync()
    {
        var (port, token) = (FreePorts.Take(1).Single(), Guid.NewGuid());
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync($"{_folder}/accounts.key", key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync($"{_folder}/tokens.csv", $"{token},admin,1,system:masters\n");
        await File.WriteAllTextAsync($"{_folder}/config", $$$"""
            clusters: [{name: test, cluster: {server: "https://127.0.0.1:{{{port}}}", certificate-authority: apiserver.crt}}]
            users: [{name: test, user: {token: "{{{token}}}"}}]
            contexts: [{name: test, context: {cluster: test, user: test, namespace: sales}}]
            current-context: test
            """);
        await _etcd.WhenServingAsync();
        _server = new BackgroundProcess(ForeignProgram.Command("kube-apiserver",
        [
            $"--etcd-servers=http://{_etcd.Endpoints[0]}", $"--cert-dir={_folder}", $"--secure-port={port}", "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
            $"--token-auth-file={_folder}/tokens.csv", "--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount",
            $"--service-account-key-file={_folder}/accounts.key", $"--service-account-signing-key-file={_folder}/accounts.key",
            "--service-account-issuer=test",
        ]));
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while ((await Tool.RunAsync(Kubectl("get", "--raw", "/readyz"))).ExitCode != 0)
        {
            Assert.False(_server.Process.HasExited || timeout.IsCancellationRequested, _server.Log);
            await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>Runs Kubernetes' controller of StatefulSets until the result is disposed of.</summary>
    public BackgroundProcess StartController() =>
        new(Client("kube-controller-manager", ["--controllers=statefulset", "--leader-elect=false", "--secure-port=0"]));

    public ProcessStartInfo Kubectl(params string[] arguments) => Client("kubectl", arguments);

    public ProcessStartInfo Helm(params string[] arguments) => Client("helm", arguments);

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }

        await _etcd.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private ProcessStartInfo Client(string program, string[] arguments)
    {
        var start = ForeignProgram.Command(program, [$"--kubeconfig={_folder}/config", .. arguments]);
        start.Environment["HOME"] = _folder;
        return start;
    }
}
