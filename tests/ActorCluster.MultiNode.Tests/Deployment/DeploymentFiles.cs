using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Docs;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>The files under <c>hocon</c>, and the programs that read them.</summary>
internal static class DeploymentFiles
{
    public static string Chart => PathOf("helm/actorcluster");

    public static string PathOf(string file) => Manual.PathOf($"../../hocon/{file}");

    /// <summary>The arguments of the Dockerfile's last instruction of a kind.</summary>
    public static string Instruction(string kind) => File.ReadLines(PathOf("docker/Dockerfile"))
        .Last(line => line.StartsWith($"{kind} ", StringComparison.Ordinal))[(kind.Length + 1)..];

    /// <summary>Runs a program that must succeed, and returns its output.</summary>
    public static async Task<string> OutputAsync(this ProcessStartInfo start, string input = "")
    {
        var result = await Tool.RunAsync(start, input);
        Assert.True(result.ExitCode == 0, $"{start.FileName} {string.Join(' ', start.ArgumentList)}: {result}");
        return result.Output;
    }
}
