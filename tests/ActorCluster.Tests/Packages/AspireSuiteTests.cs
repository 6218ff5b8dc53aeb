using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>Runs tests/ActorCluster.AspireTests, which is not in the solution.</summary>
[Collection(nameof(PackagesSpec))]
[Long]
public sealed class AspireSuiteTests(PackedClone packed)
{
    private const string Suite = "tests/ActorCluster.AspireTests";

    [Fact]
    public Task The_example_and_other_AppHosts_run_in_the_real_orchestrator() => packed.UseAspireAsync(BuildAndRunAsync);

    private static async Task BuildAndRunAsync()
    {
        // Their other dependencies were built with these tests, and may be in use.
        string[] projects = ["src/ActorCluster.Aspire", "src/examples/ActorCluster.Greeter", "src/examples/ActorCluster.AppHost", Suite];
        foreach (var project in projects)
        {
            await PackedClone.CompileAsync(Repository.Root, "build", project, "-c", PackedClone.Configuration, "--no-dependencies");
        }

        var output = await PackedClone.RunAsync(Repository.Root, "dotnet", "test", Suite, "-c", PackedClone.Configuration, "--no-build");
        Assert.Matches(@"Passed: +[1-9]", output);
    }
}
