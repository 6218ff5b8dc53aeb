using System.Text.Json;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.AspireTests;

/// <summary>What needs no running node.</summary>
public sealed class ModelTests(ITestOutputHelper output) : AppHostTest(output)
{
    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void An_impossible_number_of_nodes_is_refused(int nodes)
    {
        using var builder = NewBuilder();
        Assert.Throws<ArgumentOutOfRangeException>(() => builder.AddActorCluster("c", nodes));
    }

    [Fact]
    public void A_second_cluster_does_not_silently_replace_the_first()
    {
        using var builder = NewBuilder();
        var first = builder.AddActorCluster("first");
        var service = builder.AddExecutable("service", "dotnet", Folder).WithReference(first).WithReference(first);
        var refusal = Assert.Throws<InvalidOperationException>(() => service.WithReference(builder.AddActorCluster("second")));
        Assert.Contains("connectionName", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Publishing_passes_a_parameter_under_the_connection_names_and_deploys_no_nodes()
    {
        var file = Path.Combine(Folder, "manifest.json");
        var builder = NewBuilder("--operation", "publish", "--publisher", "manifest", "--output-path", file);
        builder.AddExecutable("service", "dotnet", Folder)
            .WithReference(builder.AddActorCluster("first", nodes: 3).WithProgram(Program))
            .WithReference(builder.AddActorCluster("second"), connectionName: "other");
        await using var app = await builder.BuildAsync(Timeout);
        await app.RunAsync(Timeout);

        var resources = JsonElement.Parse(await File.ReadAllTextAsync(file)).GetProperty("resources");
        Assert.Equal(
            ["first", "first-connection", "second", "second-connection", "service"],
            resources.EnumerateObject().Select(resource => resource.Name).Order());
        Assert.Equal("{first-connection.value}", resources.GetProperty("first").GetProperty("connectionString").GetString());
        Assert.Equal(
            [
                "ConnectionStrings__ActorCluster={first-connection.value}",
                "ConnectionStrings__first={first.connectionString}",
                "ConnectionStrings__other={second.connectionString}",
            ],
            resources.GetProperty("service").GetProperty("env").EnumerateObject().Select(each => $"{each.Name}={each.Value}").Order());
    }
}
