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
    public async Task The_services_become_healthy_with_the_command_user_and_settings_of_the_image()
    {
        var file = DeploymentFiles.PathOf("docker/compose.yaml");
        var config = ForeignProgram.Command("docker-compose", "-f", file, "config", "--format=json");
        var services = JsonNode.Parse(await config.OutputAsync())!["services"]!.AsObject();
        var build = services["n1"]!["build"]!;
        Assert.Equal(DeploymentFiles.PathOf("docker/Dockerfile"), Path.Combine($"{build["context"]}", $"{build["dockerfile"]}"));
        _network = new NamespaceNetwork(services.Count);
        List<(string, string)> names = [.. services.Select((service, slot) => (_network.AddressOf(slot), service.Key))];

        var checks = new List<ProcessStartInfo>();
        foreach (var (slot, (_, service)) in services.Index())
        {
            checks.Add(await StartAsync(service!, slot, names));
        }

        foreach (var check in checks)
        {
            await Eventually.HoldsAsync("the health check succeeds", async () =>
            {
                Assert.All(_containers, container => Assert.False(container.Process.HasExited, container.Log));
                return await Tool.RunAsync(check) is { ExitCode: 0 } result && services.All(each => result.Output.Contains($"{each.Key}:"));
            });
        }
    }

    /// <summary>Returns the service's health check.</summary>
    private async Task<ProcessStartInfo> StartAsync(JsonNode service, int slot, List<(string, string)> names)
    {
        var (folder, user) = ($"{_folder}/{slot}", DeploymentFiles.Instruction("USER"));
        Assert.Matches("^[1-9][0-9]*:[1-9][0-9]*$", user);
        var sandbox = new Sandbox($"{folder}/root", _network!.CommandPrefix(slot));
        sandbox.Resolve(names);
        var settings = DeploymentFiles.Instruction("COPY").Split(' ');
        Directory.CreateDirectory(Path.GetDirectoryName($"{folder}/root{settings[1]}")!);
        File.Copy(DeploymentFiles.PathOf($"../{settings[0]}"), $"{folder}/root{settings[1]}");
        await Sandbox.ShellAsync($"cd {ShellWord.Of(folder)}; mkdir data tmp; chown {user} data tmp");

        Mount[] mounts = [new($"{folder}/data", $"{service["volumes"]![0]!["target"]}"), new($"{folder}/tmp", $"{service["tmpfs"]![0]}")];
        var environment = service["environment"].Deserialize<Dictionary<string, string>>()!;
        string[] instructions = [DeploymentFiles.Instruction("ENTRYPOINT"), DeploymentFiles.Instruction("CMD")];
        var command = instructions.SelectMany(words => JsonSerializer.Deserialize<string[]>(words)!);
        _containers.Add(new BackgroundProcess(sandbox.Command(user, mounts, environment, command)));
        return sandbox.Command(user, mounts, environment, service["healthcheck"]!["test"].Deserialize<string[]>()!.Skip(1));
    }
}
