using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>Runs one pod of the chart as a kubelet would. Commands, variables, mounts and the user all come from the pod's spec.</summary>
/// <param name="volumes">The folder of each volume in the spec.</param>
internal sealed class Pod(string name, int slot, RenderedChart chart, Sandbox sandbox, IReadOnlyDictionary<string, string> volumes)
    : IAsyncDisposable
{
    private BackgroundProcess? _container;
    private string _earlierLogs = "";

    public string Name => name;

    /// <summary>The pod's place in the network, which decides its address.</summary>
    public int Slot => slot;

    public Sandbox Sandbox => sandbox;

    public RenderedChart Chart => chart;

    /// <summary>Whether the service sends clients here.</summary>
    public bool IsEndpoint { get; set; }

    public int? ExitCode => _container is { Process.HasExited: true } ? _container.Process.ExitCode : null;

    public string Log => $"{_earlierLogs}{_container?.Log}";

    public void Start() => _container = new BackgroundProcess(CommandIn(chart.Container, WordsOf(chart.Container["command"]!)));

    public async Task RestartContainerAsync()
    {
        await _container!.DisposeAsync();
        _earlierLogs = Log;
        Start();
    }

    /// <summary>Like <c>kubectl exec</c>.</summary>
    public Task<string> ExecAsync(params IEnumerable<string> command) => CommandIn(chart.Container, command).OutputAsync();

    /// <summary>Runs the hook, sends SIGTERM, and expects a clean exit within the grace period.</summary>
    public async Task TerminateAsync()
    {
        IsEndpoint = false;
        using var grace = new CancellationTokenSource(TimeSpan.FromSeconds((int)chart.Pod["terminationGracePeriodSeconds"]!));
        if (chart.Container["lifecycle"] is { } lifecycle)
        {
            await ExecAsync(WordsOf(lifecycle["preStop"]!["exec"]!["command"]!));
        }

        Sandbox.Terminate(_container!.Process);
        await _container.Process.WaitForExitAsync(grace.Token);
        Assert.True(ExitCode == 0, $"{name} exits with code {ExitCode}:\n{Log}");
    }

    public async ValueTask DisposeAsync()
    {
        IsEndpoint = false;
        if (_container is not null)
        {
            await _container.DisposeAsync();
            (_earlierLogs, _container) = (Log, null);
        }
    }

    private static IEnumerable<string> WordsOf(JsonNode list) => list.AsArray().Select(word => $"{word}");

    private ProcessStartInfo CommandIn(JsonNode container, IEnumerable<string> command)
    {
        // Kubernetes would set this for a service named "actorcluster", if a user turned service links on.
        var environment = new Dictionary<string, string> { ["ACTORCLUSTER_PORT"] = "tcp://10.77.0.200:2379" };
        foreach (var variable in container["env"]!.AsArray())
        {
            environment[$"{variable!["name"]}"] = (string?)variable["valueFrom"]?["fieldRef"]?["fieldPath"] switch
            {
                "metadata.name" => name,
                "metadata.labels['topology.kubernetes.io/zone']" => $"zone-of-{name}",
                _ => Expand(variable["value"]!.ToString()),
            };
        }

        var security = chart.Pod["securityContext"]!;
        var mounts = container["volumeMounts"]!.AsArray()
            .Select(mount => new Mount(volumes[$"{mount!["name"]}"], $"{mount["mountPath"]}", (bool?)mount["readOnly"] ?? false));
        return sandbox.Command($"{security["runAsUser"]}:{security["runAsGroup"]}", mounts, environment, command.Select(Expand));

        string Expand(string text) => environment.Aggregate(text, (result, each) => result.Replace($"$({each.Key})", each.Value));
    }
}
