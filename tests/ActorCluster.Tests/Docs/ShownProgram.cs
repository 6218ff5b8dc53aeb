using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorCluster.Hosting;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>A C# program that a page of the documentation shows with its output. Code without output beneath is a fragment, and none of these.</summary>
internal sealed partial record ShownProgram(string Code, string Output)
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>That a library was built for an earlier .NET: the SDK has projects ignore it.</summary>
    private static readonly Dictionary<string, ReportDiagnostic> SilentInProjects = new() { ["CS1701"] = ReportDiagnostic.Suppress, ["CS1702"] = ReportDiagnostic.Suppress };

    /// <summary>The programs of a page: each block of C# with the block of text that follows it.</summary>
    public static IReadOnlyList<ShownProgram> In(string page) =>
        [.. Block().Matches(page).Select(block => new ShownProgram(block.Groups[1].Value, block.Groups[2].Value))];

    /// <summary>
    /// Compiles the program as a console project does, runs it in a folder of its own, and gives what it printed. A program that is a
    /// client gets a cluster.
    /// </summary>
    public async Task<string> RunAsync()
    {
        if (!Code.Contains("new ActorClusterClient(", StringComparison.Ordinal))
        {
            return await RunAsync(LocalCluster.FreePorts(Address().Count(Code)));
        }

        await using var cluster = await LocalCluster.StartAsync("");
        var listeners = await Task.WhenAll(cluster.Nodes.Select(ClientListener.StartAsync));
        try
        {
            return await RunAsync([.. cluster.Nodes.Select(node => node.Settings.Self.Client.Port)]);
        }
        finally
        {
            await Task.WhenAll(listeners.Select(listener => listener.StopAsync()));
        }
    }

    private async Task<string> RunAsync(int[] ports)
    {
        var assembly = Path.Combine(AppContext.BaseDirectory, $"shown-{Guid.NewGuid():N}.dll");
        var folder = Directory.CreateTempSubdirectory("actorcluster-page-").FullName;
        try
        {
            Compile(assembly, ports);
            return await RunAsync(assembly, folder);
        }
        finally
        {
            File.Delete(assembly);
            Directory.Delete(folder, recursive: true);
        }
    }

    private void Compile(string assembly, int[] ports)
    {
        var libraries = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator);
        var compilation = CSharpCompilation.Create(
            Path.GetFileNameWithoutExtension(assembly),
            [CSharpSyntaxTree.ParseText(ImplicitUsings), CSharpSyntaxTree.ParseText(WithPorts(Code, ports))],
            libraries.Select(library => MetadataReference.CreateFromFile(library)),
            new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable, specificDiagnosticOptions: SilentInProjects));
        var result = compilation.Emit(assembly);
        var faults = result.Diagnostics.Where(diagnostic => diagnostic.Severity >= DiagnosticSeverity.Warning);
        Assert.True(result.Success && !faults.Any(), $"{string.Join('\n', faults)}\nin\n{Code}");
    }

    /// <summary>The tests' own settings of the runtime and list of libraries hold for the program too.</summary>
    private static async Task<string> RunAsync(string assembly, string folder)
    {
        var tests = Path.Combine(AppContext.BaseDirectory, typeof(ShownProgram).Assembly.GetName().Name!);
        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet")
        {
            ArgumentList = { "exec", "--runtimeconfig", $"{tests}.runtimeconfig.json", "--depsfile", $"{tests}.deps.json", assembly },
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        try
        {
            using var patience = new CancellationTokenSource(Patience);
            var errors = process.StandardError.ReadToEndAsync(patience.Token);
            var output = await process.StandardOutput.ReadToEndAsync(patience.Token);
            await process.WaitForExitAsync(patience.Token);
            Assert.True(process.ExitCode == 0, $"exit code {process.ExitCode}\n{output}\n{await errors}");
            return output;
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }

    private static string WithPorts(string code, int[] ports)
    {
        var shown = Address().Matches(code).Select(address => address.Value).Distinct().ToList();
        return Address().Replace(code, address => $"127.0.0.1:{ports[shown.IndexOf(address.Value)]}");
    }

    [GeneratedRegex(@"```csharp\n((?:(?!```).)*)```\n\n```text\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"127\.0\.0\.1:\d+")]
    private static partial Regex Address();
}
