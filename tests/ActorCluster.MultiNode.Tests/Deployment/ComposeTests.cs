using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Server.Terminal;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

public sealed class ComposeTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-compose-").FullName;
    private readonly List<BackgroundProcess> _containers = [];
    private NamespaceNetwork? _network;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_containers.Select(container => container.DisposeAsync().AsTask()));
        _network?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [FactNeeding("docker-compose", "ip", "mount")]
    [Long]
    public async Task After_init_the_services_become_healthy_and_refuse_an_anonymous_write_and_a_foreign_peer()
    {
        var file = DeploymentFiles.PathOf("docker/compose.yaml");
        var config = ForeignProgram.Command("docker-compose", "-f", file, "config", "--format=json");
        var services = JsonNode.Parse(await config.OutputAsync())!["services"]!.AsObject();
        var build = services["n1"]!["build"]!;
        Assert.Equal(DeploymentFiles.PathOf("docker/Dockerfile"), Path.Combine($"{build["context"]}", $"{build["dockerfile"]}"));
        _network = new NamespaceNetwork(services.Count);
        List<(string, string)> names = [.. services.Select((service, slot) => (_network.AddressOf(slot), service.Key))];

        List<Func<IEnumerable<string>, ProcessStartInfo>> runIn = [];
        foreach (var (slot, (_, service)) in services.Index())
        {
            runIn.Add(await PrepareAsync(service!, slot, names));
        }

        var entryPoint = JsonSerializer.Deserialize<string[]>(DeploymentFiles.Instruction("ENTRYPOINT"))!;
        string[] node = [.. entryPoint, .. JsonSerializer.Deserialize<string[]>(DeploymentFiles.Instruction("CMD"))!];
        var refused = await Tool.RunAsync(runIn[0](node));
        Assert.True(refused.ExitCode == ExitCodes.Refused && $"{refused}".Contains("insecure"), $"{refused}");

        var init = DeploymentFiles.Documented("deployment.md", "n1 init").Skip(1);
        var password = DeploymentFiles.PasswordIn(await runIn[0]([.. entryPoint, .. init]).OutputAsync());
        _containers.AddRange(runIn.Select(run => new BackgroundProcess(run(node))));
        foreach (var (slot, (_, service)) in services.Index())
        {
            var check = runIn[slot](service!["healthcheck"]!["test"].Deserialize<string[]>()!.Skip(1));
            await Eventually.HoldsAsync("the health check succeeds", async () =>
            {
                Assert.All(_containers, container => Assert.False(container.Process.HasExited, container.Log));
                return await Tool.RunAsync(check) is { ExitCode: 0 } result && services.All(each => result.Output.Contains($"{each.Key}:"));
            });
        }

        string[] put = [.. entryPoint, "kv", "put", "greeting", "hello"];
        await Eventually.HoldsAsync("root writes", async () =>
            (await Tool.RunAsync(runIn[1](["env", $"ACTORCLUSTER_PASSWORD={password}", .. put, "--user", "root"]))).ExitCode == 0);
        Assert.Contains("authentication is on", (await Tool.RunAsync(runIn[1](put))).Error);
        await ForeignPeer.AssertIsRefusedAsync(_network, slot: 1, "n3", () => _containers[1].Log);
    }

    /// <summary>Returns a function that makes a command in the service's container.</summary>
    private async Task<Func<IEnumerable<string>, ProcessStartInfo>> PrepareAsync(JsonNode service, int slot, List<(string, string)> names)
    {
        var (folder, user) = ($"{_folder}/{slot}", DeploymentFiles.Instruction("USER"));
        Assert.Matches("^[1-9][0-9]*:[1-9][0-9]*$", user);
        var sandbox = new Sandbox($"{folder}/root", _network!.CommandPrefix(slot));
        sandbox.Resolve(names);
        var settings = DeploymentFiles.Instruction("COPY").Split(' ');
        Directory.CreateDirectory(Path.GetDirectoryName($"{folder}/root{settings[1]}")!);
        File.Copy(DeploymentFiles.PathOf($"../{settings[0]}"), $"{folder}/root{settings[1]}");

        // A named volume takes its owner from the image's folder.
        var volumes = service["volumes"]!.AsArray()
            .Select(each => new Mount($"{_folder}/{each!["source"]}", $"{each["target"]}", (bool?)each["read_only"] ?? false)).ToList();
        var owned = File.ReadLines(DeploymentFiles.PathOf("docker/Dockerfile")).Single(line => line.Contains("install -d")).Split(' ');
        Assert.All(volumes, volume => Assert.Contains(volume.Target, owned));
        Mount[] mounts = [.. volumes, new($"{folder}/tmp", $"{service["tmpfs"]![0]}")];
        var sources = string.Join(' ', mounts.Select(each => ShellWord.Of(each.Source)));
        await Sandbox.ShellAsync($"mkdir -p {sources}; chown {user} {sources}");

        var environment = service["environment"].Deserialize<Dictionary<string, string>>()!;
        return command => sandbox.Command(user, mounts, environment, command);
    }
}
