using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>Compiles C# as a project from <c>dotnet new web</c> does, and runs it in a temporary folder.</summary>
internal sealed class ShownProgram : IAsyncDisposable
{
    private static readonly string[] ImplicitUsings =
    [
        "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Net.Http.Json", "System.Threading",
        "System.Threading.Tasks", "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Http",
        "Microsoft.AspNetCore.Routing", "Microsoft.Extensions.Configuration", "Microsoft.Extensions.DependencyInjection",
        "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    private readonly ProgramLibraries _libraries;
    private readonly string _assembly;
    private readonly ConcurrentQueue<string?> _lines = [];
    private readonly List<Process> _processes = [];

    public ShownProgram(IEnumerable<string> sources, ProgramLibraries? libraries = null)
    {
        _libraries = libraries ?? ProgramLibraries.OfTests;
        _assembly = Path.Combine(Path.GetDirectoryName(_libraries.Host)!, $"shown-{Guid.NewGuid():N}.dll");
        var usings = string.Concat(ImplicitUsings.Select(name => $"global using {name};"));
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create(
            Path.GetFileNameWithoutExtension(_assembly),
            sources.Append(usings).Select(source => CSharpSyntaxTree.ParseText(source)),
            _libraries.References,
            new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable)).Emit(image);

        // The SDK suppresses these two, which say that a library was built for an earlier .NET.
        var faults = result.Diagnostics.Where(each => each.Severity >= _libraries.FailsAt && each.Id is not ("CS1701" or "CS1702"));
        Assert.True(!faults.Any(), string.Join('\n', faults));
        File.WriteAllBytes(_assembly, image.ToArray());
        Folder = Directory.CreateTempSubdirectory("actorcluster-page-").FullName;
    }

    /// <summary>The environment of <c>dotnet run</c>, and arguments that keep a node without settings off the default ports.</summary>
    public static IEnumerable<string> OneNodeOnFreePorts =>
        new[] { "Client", "Http", "Remoting" }.Select(address => $"--ActorCluster:Members:n1:{address}=127.0.0.1:0")
            .Append("--environment=Development");

    public string Folder { get; }

    /// <summary>What all processes have printed so far.</summary>
    public string Output => string.Join('\n', _lines.OfType<string>()) + '\n';

    public Process Start(IEnumerable<string> arguments)
    {
        var host = _libraries.Host;
        string[] exec = ["exec", "--runtimeconfig", $"{host}.runtimeconfig.json", "--depsfile", $"{host}.deps.json", _assembly];
        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet", exec.Concat(arguments))
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var process = Process.Start(start)!;
        _processes.Add(process);
        process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        File.Delete(_assembly);
        Directory.Delete(Folder, recursive: true);
    }
}
