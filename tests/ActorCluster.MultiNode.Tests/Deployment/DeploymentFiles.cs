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

    /// <summary>The words of the first command with this beginning that a page under "operations" shows, up to the line's end.</summary>
    public static string[] Documented(string page, string beginning)
    {
        var line = File.ReadLines(Manual.PathOf($"operations/{page}")).First(each => each.Contains(beginning) && !each.Contains('`'));
        return line[line.IndexOf(beginning, StringComparison.Ordinal)..].Split(' ');
    }

    /// <summary>The password that <c>init</c> has printed; null if it has made none.</summary>
    public static string? PasswordIn(string output) =>
        output.Split('\n').SingleOrDefault(line => line.Contains("shown only now"))?.Split(' ')[^1];

    /// <summary>Runs a program that must succeed, and returns its output.</summary>
    public static async Task<string> OutputAsync(this ProcessStartInfo start, string input = "")
    {
        var result = await Tool.RunAsync(start, input);
        Assert.True(result.ExitCode == 0, $"{start.FileName} {string.Join(' ', start.ArgumentList)}: {result}");
        return result.Output;
    }
}
