using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Core's types are public because releases have promised them. Applications need hardly any.</summary>
public sealed class IntelliSenseTests
{
    [Fact]
    public void Core_shows_only_the_types_that_the_manual_or_an_example_uses()
    {
        var texts = Directory.EnumerateFiles(Path.Combine(Repository.Root, "src", "docs"), "*.md", SearchOption.AllDirectories)
            .Where(page => Path.GetFileName(Path.GetDirectoryName(page)) != "internals")
            .Select(page => string.Concat(Regex.Matches(File.ReadAllText(page), "```csharp.*?```", RegexOptions.Singleline)))
            .Concat(Repository.SourcesOf("src/examples").Select(File.ReadAllText))
            .ToList();

        // A nested type is reached only through its outer type.
        Assert.All(typeof(NodeId).Assembly.GetExportedTypes().Where(type => !type.IsNested), type =>
        {
            var isHidden = type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State == EditorBrowsableState.Never;
            var isUsed = texts.Exists(text => Uses(text, type));
            Assert.True(isHidden != isUsed, $"{type} must {(isUsed ? "not " : "")}have [EditorBrowsable(EditorBrowsableState.Never)]");
        });
    }

    private static bool Uses(string code, Type type)
    {
        var name = type.Name.Split('`')[0];
        return code.Contains($"{type.Namespace}.{name}")
            || (code.Contains($"using {type.Namespace};") && Regex.IsMatch(code, $@"\b{name}\b"));
    }
}
