using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>Joins a page's C# fragments into one program. They share usings and types, but not variables.</summary>
internal static class FragmentHost
{
    public static bool IsCompileOnly(CodeBlock block) => block.Tag == "compile-only";

    /// <summary>Runs a page's fragments, and compares their output with the text that follows them.</summary>
    public static async Task RunAsync(ManualPage page, ProgramLibraries? libraries = null)
    {
        var blocks = page.Blocks;
        var fragments = blocks.Where(block => block is { Language: "csharp", IsFile: false }).ToList();
        await using var program = new ShownProgram([Around(fragments)], libraries);
        if (fragments.All(IsCompileOnly))
        {
            return;
        }

        var process = program.Start(ShownProgram.OneNodeOnFreePorts);
        await process.WaitForExitAsync().WaitAsync(LocalCluster.Patience);
        Assert.True(process.ExitCode == 0, program.Output);
        foreach (var (_, shown) in blocks.Zip(blocks.Skip(1)).Where(pair => pair is ({ Language: "csharp" }, { Language: "text" })))
        {
            Assert.True(program.Output.Contains(shown.Code, StringComparison.Ordinal), $"Shown:\n{shown.Code}Printed:\n{program.Output}");
        }
    }

    /// <param name="fragments">The blocks of one page.</param>
    /// <param name="defaultCluster">The call that registers a cluster if the fragments do not.</param>
    public static string Around(IReadOnlyList<CodeBlock> fragments, string defaultCluster = "AddActorCluster()")
    {
        var units = fragments.Select(block => SyntaxFactory.ParseCompilationUnit(block.Code)).ToList();
        var usings = units.SelectMany(unit => unit.Usings).Select(each => $"{each}")
            .Union(["using ActorCluster.Client;", "using ActorCluster.Hosting;"]);
        var types = units.SelectMany(unit => unit.Members).Where(member => member is not GlobalStatementSyntax);
        var byIsSetup = fragments.Zip(units, StatementsOf).ToLookup(code => code.Contains("builder.", StringComparison.Ordinal));
        return $$"""
            {{string.Join('\n', usings)}}
            var builder = Host.CreateApplicationBuilder(args);
            builder.Logging.ClearProviders();
            {{string.Concat(byIsSetup[true])}}
            if (builder.Services.All(service => service.ServiceType != typeof(IActorCluster)))
            {
                builder.Services.{{defaultCluster}};
            }

            if (builder.Services.All(service => service.ServiceType.Name != "ServiceIdentity"))
            {
                builder.Services.AddActorClusterService("manual");
            }

            using var app = builder.Build();
            await app.StartAsync();
            var cluster = app.Services.GetRequiredService<IActorCluster>();
            var stop = CancellationToken.None;
            {{string.Concat(byIsSetup[false])}}
            await app.StopAsync();
            {{string.Join('\n', types)}}
            """;
    }

    /// <summary>The condition is never true, but a constant would cause a warning about unreachable code.</summary>
    private static string StatementsOf(CodeBlock block, CompilationUnitSyntax unit) =>
        $"{(IsCompileOnly(block) ? "if (args.Length < 0)" : "")} {{ {string.Join('\n', unit.Members.OfType<GlobalStatementSyntax>())} }}\n";
}
