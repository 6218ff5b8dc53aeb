using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Server.Terminal;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>Plays Kubernetes for the rendered chart: volumes, DNS and probes, and a new IP address for each new pod.</summary>
internal sealed class PodCluster : IAsyncDisposable
{
    private const int Addresses = 12;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-pods-").FullName;
    private readonly NamespaceNetwork _network = new(Addresses);
    private readonly ConcurrentDictionary<int, Pod> _pods = [];
    private readonly List<Pod> _created = [];
    private (string Address, string Host)[] _names = [];
    private RenderedChart _chart = null!;
    private JsonNode? _secret;

    public IEnumerable<Pod> Pods => _pods.Values;

    public string Backups => $"{_folder}/claim-backups";

    public Pod this[int ordinal] => _pods[ordinal];

    /// <summary>New pods use these values. The certificates stay, as they do in an upgrade.</summary>
    public async Task RenderAsync(params string[] values)
    {
        _chart = await RenderedChart.OfAsync(["backups.volume.persistentVolumeClaim.claimName=backups", .. values]);
        _secret ??= _chart.Find("Secret", "shop-tls");

        // Otherwise Kubernetes would not start and name all pods before one is ready, as this class does.
        Assert.Equal("Parallel", $"{_chart.StatefulSet["podManagementPolicy"]}");
        Assert.True((bool?)_chart.Find("Service", $"{_chart.StatefulSet["serviceName"]}")["spec"]!["publishNotReadyAddresses"]);
    }

    /// <summary>The password of root.</summary>
    public string Password { get; private set; } = "";

    /// <summary>Creates the pods of a new cluster, and runs the manual's command in the first.</summary>
    public async Task InstallAsync(params int[] ordinals)
    {
        await CreateAsync(ordinals);
        await WhenProbeSucceedsAsync("startupProbe", ordinals);
        PublishNames();
        Assert.False(await ProbeAsync("readinessProbe", this[0]));
        var printed = await this[0].ExecAsync(DeploymentFiles.Documented("kubernetes.md", "actorcluster init"));
        Password = DeploymentFiles.PasswordIn(printed) ?? "";
        await WhenReadyAsync(ordinals);
    }

    /// <summary>Runs <c>actorcluster</c> as root in the first pod.</summary>
    public Task<string> RunAsRootAsync(params string[] arguments) =>
        this[0].ExecAsync(["env", "ACTORCLUSTER_USER=root", $"ACTORCLUSTER_PASSWORD={Password}", "actorcluster", .. arguments]);

    /// <summary>Connects to a pod's remoting port with the certificate of another authority.</summary>
    public Task AssertRefusesForeignPeerAsync(Pod pod) => ForeignPeer.AssertIsRefusedAsync(_network, pod.Slot, "shop", () => pod.Log);

    /// <summary>Creates pods, publishes their names once they run, and waits until they are ready.</summary>
    public async Task StartAsync(params int[] ordinals)
    {
        await CreateAsync(ordinals);
        await WhenProbeSucceedsAsync("startupProbe", ordinals);
        PublishNames();
        await WhenReadyAsync(ordinals);
    }

    /// <summary>The other pods do not see the new addresses before <see cref="PublishNames"/>.</summary>
    public async Task CreateAsync(params int[] ordinals)
    {
        foreach (var ordinal in ordinals)
        {
            var (name, slot) = ($"shop-{ordinal}", _created.Count);
            var sandbox = new Sandbox($"{_folder}/pod{slot}/root", _network.CommandPrefix(slot));
            var pod = _pods[ordinal] = new Pod(name, slot, _chart, sandbox, await VolumesAsync(name, $"{_folder}/pod{slot}"));
            _created.Add(pod);
            sandbox.Resolve(_names.Where(known => known.Host != NameOf(pod).Host).Append(NameOf(pod)));
        }

        Array.ForEach(ordinals, ordinal => this[ordinal].Start());
    }

    public void PublishNames()
    {
        _names = [.. Pods.Select(NameOf)];
        foreach (var pod in Pods)
        {
            pod.Sandbox.Resolve(_names);
        }
    }

    /// <summary>Kills a pod if it still runs. Packets to its address are then lost.</summary>
    public async Task DeleteAsync(int ordinal, bool withVolume = false)
    {
        Assert.True(_pods.TryRemove(ordinal, out var pod));
        await pod.DisposeAsync();
        var inside = _network.CommandPrefix(pod.Slot).Skip(1);
        await ForeignProgram.Command("ip", [.. inside, "ip", "link", "set", "eth0", "down"]).OutputAsync();
        if (withVolume)
        {
            Directory.Delete($"{_folder}/claim-data-{pod.Name}", recursive: true);
        }
    }

    public async Task WhenReadyAsync(params int[] ordinals)
    {
        await WhenProbeSucceedsAsync("readinessProbe", ordinals);
        Array.ForEach(ordinals, ordinal => this[ordinal].IsEndpoint = true);
    }

    /// <summary>Restarts a container that has exited meanwhile.</summary>
    public Task WhenProbeSucceedsAsync(string probe, params int[] ordinals) => Task.WhenAll(ordinals.Select(ordinal =>
        UntilAsync($"the {probe} of pod {ordinal} succeeds", async () =>
        {
            if (this[ordinal].ExitCode is not null)
            {
                await this[ordinal].RestartContainerAsync();
            }

            return await ProbeAsync(probe, this[ordinal]);
        })));

    /// <summary>Like a kubelet, this sends no credentials and accepts any certificate.</summary>
    public async Task<bool> ProbeAsync(string probe, Pod pod)
    {
        var (container, get) = (pod.Chart.Container, pod.Chart.Container[probe]!["httpGet"]!);
        var port = container["ports"]!.AsArray().Single(each => $"{each!["name"]}" == $"{get["port"]}")!["containerPort"];
        var handler = HandlerFor(pod);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        using var http = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds((int)container[probe]!["timeoutSeconds"]!) };
        try
        {
            using var response = await http.GetAsync($"{get["scheme"]}://{_network.AddressOf(pod.Slot)}:{port}{get["path"]}");
            return response.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    /// <summary>Root's client of the service, whose connections go to one pod. It trusts only the chart's authority.</summary>
    public HttpClient ClientAt(Pod pod)
    {
        var handler = HandlerFor(pod);
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(Decode(_secret!["data"]!["ca.crt"])) },
        };
        var http = new HttpClient(handler) { BaseAddress = new Uri("https://shop.sales.svc:2379"), Timeout = TimeSpan.FromSeconds(20) };
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"root:{Password}")));
        return http;
    }

    public Task UntilAsync(string what, Func<bool> condition) => UntilAsync(what, () => Task.FromResult(condition()));

    /// <summary>Waits for a condition, and shows the pods' logs if it does not come.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        using var timeout = new CancellationTokenSource(Timeout);
        while (!await condition())
        {
            if (timeout.IsCancellationRequested)
            {
                throw new XunitException($"Timed out until {what}.{string.Concat(_created.Select(pod => $"\n== {pod.Name}\n{pod.Log}"))}");
            }

            await timer.WaitForNextTickAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_created.Select(pod => pod.DisposeAsync().AsTask()));
        _network.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string Decode(JsonNode? base64) => Encoding.UTF8.GetString(Convert.FromBase64String($"{base64}"));

    private (string Address, string Host) NameOf(Pod pod) =>
        (_network.AddressOf(pod.Slot), $"{pod.Name}.{_chart.StatefulSet["serviceName"]}.sales.svc.cluster.local");

    private SocketsHttpHandler HandlerFor(Pod pod) => new()
    {
        UseProxy = false,
        ConnectCallback = async (context, cancellation) =>
        {
            var socket = _network.OpenSocket();
            try
            {
                await socket.ConnectAsync(IPAddress.Parse(_network.AddressOf(pod.Slot)), context.DnsEndPoint.Port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        },
    };

    /// <summary>Volumes belong to root, and the pod reaches them only through its <c>fsGroup</c>.</summary>
    private async Task<Dictionary<string, string>> VolumesAsync(string pod, string podFolder)
    {
        var claim = $"{_chart.StatefulSet["volumeClaimTemplates"]![0]!["metadata"]!["name"]}";
        var folders = new Dictionary<string, string> { [claim] = $"{_folder}/claim-{claim}-{pod}" };
        Directory.CreateDirectory($"{folders[claim]}/lost+found");
        var (group, script) = (_chart.Pod["securityContext"]!["fsGroup"], new List<string>());
        foreach (var volume in _chart.Pod["volumes"]!.AsArray().OfType<JsonNode>())
        {
            var folder = folders[$"{volume["name"]}"] =
                volume["persistentVolumeClaim"] is { } shared ? $"{_folder}/claim-{shared["claimName"]}" : $"{podFolder}/{volume["name"]}";
            Directory.CreateDirectory(folder);
            if (volume["configMap"] is { } map)
            {
                Fill(folder, _chart.Find("ConfigMap", $"{map["name"]}"), text => $"{text}");
            }
            else if (volume["secret"] is { } secret)
            {
                Assert.Equal($"{_secret!["metadata"]!["name"]}", $"{secret["secretName"]}");
                Fill(folder, _secret, Decode);
                script.Add($"cd {ShellWord.Of(folder)}; chgrp {group} *; chmod {Convert.ToString((int)secret["defaultMode"]!, 8)} *");
            }
        }

        script.AddRange(folders.Values.Select(folder => $"cd {ShellWord.Of(folder)}; chgrp {group} .; chmod 2770 ."));
        await Sandbox.ShellAsync(string.Join('\n', script));
        return folders;

        static void Fill(string folder, JsonNode source, Func<JsonNode?, string> content)
        {
            foreach (var (file, value) in source["data"]!.AsObject())
            {
                File.WriteAllText($"{folder}/{file}", content(value));
            }
        }
    }
}
