using ActorCluster.Core.Tests.Architecture;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>Adds the code of guides/growing.md to the template, and runs the scenarios of the folder Growing under faults.</summary>
[Long]
public sealed class GrowingTests
{
    private const string Passed = "The scenario has passed";

    private static readonly ManualPage Page = new("src/docs/guides/growing.md");

    [Theory]
    [InlineData("OldAndNewOrdersAsync", 4)]
    [InlineData("CancelsAtEachStepAsync", 4)]
    [InlineData("RushAsync", 1)]
    public Task The_grown_shop_keeps_exact_books(string scenario, int seeds) => AssertOutputAsync(Sources(), scenario, seeds, Passed);

    [Theory]
    [InlineData("IsPaid: status == \"paid\"", "IsPaid: status != \"declined\"", "shipped and unpaid")]
    [InlineData("(\"held\" or null, false) =>", "(null, false) => [], (\"held\", false) =>", "a reservation is left")]
    [InlineData("is { } earlier", "is { Status: not \"held\" } earlier", "the stock is wrong")]
    public Task The_books_show_a_mistake_in_the_page(string right, string wrong, string expected)
    {
        var sources = Sources();
        Assert.Single(sources, source => source.Contains(right));
        return AssertOutputAsync(sources.Select(source => source.Replace(right, wrong)), "CancelsAtEachStepAsync", seeds: 1, expected);
    }

    private static async Task AssertOutputAsync(IEnumerable<string> sources, string scenario, int seeds, string expected)
    {
        var main = $"""
            var failure = await Xunit.Record.ExceptionAsync(() => ActorCluster.Testing.FaultMode.RunAsync(Scenarios.{scenario}, {seeds}));
            Console.WriteLine(failure?.ToString() ?? "{Passed}");
            """;
        await using var program = new ShownProgram(sources.Append(main));

        await program.Start([]).WaitForExitAsync();

        Assert.True(program.Output.Contains(expected), program.Output);
    }

    /// <summary>A block of the page is a method of OrderService, some lines for a comment in the scenarios, or else a new file.</summary>
    private static List<string> Sources()
    {
        var template = ServiceTemplate.SourcesOf("Service");
        var scenarios = Repository.SourcesOf("tests/ActorCluster.Tests/Docs/Growing").Select(File.ReadAllText);
        List<string> sources = [template["Order.cs"], template["Payment.cs"], template["Bank.cs"], .. scenarios];
        foreach (var block in Page.Blocks.Where(block => block.Language == "cs"))
        {
            var comment = $"// {block.Tag}";
            if (block.Tag == "OrderService.cs")
            {
                template[block.Tag] = WithMethod(template[block.Tag], block.Code);
            }
            else if (template.ContainsKey(block.Tag))
            {
                Assert.Single(sources, source => source.Contains(comment));
                sources = sources.ConvertAll(source => source.Replace(comment, block.Code));
            }
            else
            {
                sources.Add(block.Code);
            }
        }

        return [.. sources, template["OrderService.cs"]];
    }

    private static string WithMethod(string source, string method)
    {
        var name = Assert.IsType<MethodDeclarationSyntax>(SyntaxFactory.ParseMemberDeclaration(method)).Identifier.Text;
        var methods = SyntaxFactory.ParseCompilationUnit(source).DescendantNodes().OfType<MethodDeclarationSyntax>();
        return source.Replace(methods.Single(each => each.Identifier.Text == name).ToString(), method);
    }
}
