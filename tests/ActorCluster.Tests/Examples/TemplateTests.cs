using System.Text.Json.Nodes;
using System.Xml.Linq;
using ActorCluster.Core.Tests.Architecture;
using ActorCluster.Tests.Docs;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>The template against this build. <see cref="Packages.PackagesSpec"/> installs it from its package.</summary>
public sealed class TemplateTests
{
    [Fact]
    public void The_readme_quotes_the_template()
    {
        var template = string.Concat(ServiceTemplate.SourcesOf("Service").Values);
        var quoted = new ManualPage("README.md").Blocks.Where(block => block.Language == "cs").SelectMany(block => block.Lines).ToList();
        Assert.NotEmpty(quoted);
        Assert.All(quoted, line => Assert.Contains(line.Trim(), template));
    }

    [Theory]
    [InlineData("Service")]
    [InlineData("Tests")]
    public void The_template_references_the_tested_versions(string project)
    {
        var tested = VersionsIn("Directory.Packages.props", "PackageVersion");
        var others = VersionsIn($"{ServiceTemplate.Folder}/{project}/{project}.csproj", "PackageReference")
            .Where(package => package.Value != "$(ActorClusterVersion)");
        Assert.All(others, package => Assert.Equal(tested.GetValueOrDefault(package.Key) ?? tested[$"{package.Key}.Core"], package.Value));
    }

    [Fact]
    public void The_solution_filter_packs_the_template_and_only_the_packages_that_it_needs()
    {
        var referenced = VersionsIn($"{ServiceTemplate.Folder}/Service/Service.csproj", "PackageReference")
            .Where(package => package.Value == "$(ActorClusterVersion)").Select(package => package.Key);
        var needed = referenced.SelectMany(WithDependencies).Append("ActorCluster.Templates").Distinct();

        var filtered = JsonNode.Parse(Read("src/Service.slnf"))!["solution"]!["projects"]!.AsArray().Select(project => (string)project!);

        Assert.Equal(needed.Select(name => $@"src\{name}\{name}.csproj").Order(), filtered.Order());
    }

    /// <summary>Windows and macOS ignore case, so a folder "data" would be the same as a folder "Data" with source files.</summary>
    [Fact]
    public void The_nodes_folder_is_ignored_and_is_not_a_source_folder()
    {
        var settings = JsonNode.Parse(Read($"{ServiceTemplate.Folder}/Service/appsettings.json"))!;
        var folder = (string?)settings["ActorCluster"]?["DataDirectory"];
        var ignored = Read($"{ServiceTemplate.Folder}/.gitignore").Split('\n');

        Assert.Contains($"{folder}/", ignored);
        Assert.DoesNotContain("data/", ignored, StringComparer.OrdinalIgnoreCase);
        Assert.Contains($";{folder}/**<", Read($"{ServiceTemplate.Folder}/Service/Service.csproj"), StringComparison.Ordinal);
    }

    [Theory]
    [Long]
    [InlineData("bill.OrderId", "Payment.IdFor(id)", "The test has passed")]
    [InlineData("Guid.NewGuid().ToString()", "Payment.IdFor(id)", "Collection: [5, 5")]
    [InlineData("context.InstanceId", "null", "the cluster was restored from a backup")]
    public async Task The_templates_test_passes_and_finds_a_double_charge(string idempotencyKey, string workflowId, string expected)
    {
        var sources = ServiceTemplate.SourcesOf("Service");
        sources["Payment.cs"] = sources["Payment.cs"].Replace("idempotencyKey: bill.OrderId", $"idempotencyKey: {idempotencyKey}");
        sources["OrderService.cs"] = sources["OrderService.cs"].Replace("id: Payment.IdFor(id)", $"id: {workflowId}");

        await AssertTestAsync(sources, "An_order_is_charged_once_under_faults", expected);
    }

    [Theory]
    [Long]
    [InlineData("order?.Status == \"placed\"", "The test has passed")]
    [InlineData("true", "[\"canceled\", \"paid\", \"paid\"]")]
    public async Task The_templates_test_passes_and_finds_a_payment_that_ignores_the_state(string condition, string expected)
    {
        var sources = ServiceTemplate.SourcesOf("Service");
        sources["Order.cs"] = sources["Order.cs"].Replace("order?.Status == \"placed\" ? [isCharged", $"{condition} ? [isCharged");

        await AssertTestAsync(sources, "A_cancel_that_races_the_charge_leaves_the_bank_nothing", expected);
    }

    private static async Task AssertTestAsync(Dictionary<string, string> sources, string test, string expected)
    {
        sources["Program.cs"] = $"""
            var tests = new OrderTests();
            var failure = await Xunit.Record.ExceptionAsync(tests.{test});
            Console.WriteLine(failure?.ToString() ?? "The test has passed");
            """;
        await using var program = new ShownProgram([.. sources.Values, .. ServiceTemplate.SourcesOf("Tests").Values]);

        await program.Start([]).WaitForExitAsync();

        Assert.True(program.Output.Contains(expected), program.Output);
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file)).ReplaceLineEndings("\n");

    private static IEnumerable<string> WithDependencies(string project) => XDocument.Parse(Read($"src/{project}/{project}.csproj"))
        .Descendants("ProjectReference").Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value))
        .SelectMany(WithDependencies).Append(project);

    private static Dictionary<string, string> VersionsIn(string file, string item) => XDocument.Load(Path.Combine(Repository.Root, file))
        .Descendants(item).ToDictionary(package => package.Attribute("Include")!.Value, package => package.Attribute("Version")!.Value);
}
