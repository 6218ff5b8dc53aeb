using System.Text.RegularExpressions;
using ActorCluster.Core.Tests.Architecture;

namespace ActorCluster.Tests.Docs;

/// <summary>A fenced block. Its tag is the word after the language: a file name, "compile-only", or empty.</summary>
internal sealed record CodeBlock(string Language, string Tag, string Code)
{
    public bool IsFile => Path.HasExtension(Tag);

    public string[] Lines => Code.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}

/// <summary>A Markdown file, named by its path in the repository.</summary>
internal sealed partial record ManualPage(string Name)
{
    public static IReadOnlyList<ManualPage> All { get; } = AllIn(Repository.Root);

    /// <summary>The working tree, or a folder with the files of a release.</summary>
    public string Root { get; init; } = Repository.Root;

    public string FullPath => Path.Combine(Root, Name);

    public string Text => File.ReadAllText(FullPath).ReplaceLineEndings("\n");

    public string Prose => Fence().Replace(Text, "");

    public IReadOnlyList<CodeBlock> Blocks =>
        [.. Fence().Matches(Text).Select(block => new CodeBlock(block.Groups[1].Value, block.Groups[2].Value, block.Groups[3].Value))];

    public bool HasAppHost => Blocks.Any(block => block.Tag == "AppHost.cs");

    /// <summary>An AppHost needs Aspire's SDK, so <see cref="Packages.PackageReadme"/> builds those pages.</summary>
    public bool HasApplication => !HasAppHost && Blocks.Any(block => block is { Language: "csharp", IsFile: true });

    public bool HasFragments => !HasAppHost && Blocks.Any(block => block is { Language: "csharp", IsFile: false });

    /// <summary>The links into the repository. An anchor is empty if the link has none.</summary>
    public IEnumerable<(ManualPage Target, string Anchor)> Links =>
        from link in Link().Matches(Prose)
        let path = link.Groups[1].Value
        select (path == "" ? this : At(Root, Path.Combine(FullPath, "..", path)), link.Groups[2].Value);

    public IEnumerable<string> Anchors =>
        from line in Prose.Split('\n')
        where line.StartsWith('#')
        let heading = line.TrimStart('#', ' ').ToLowerInvariant().Replace(' ', '-')
        select string.Concat(heading.Where(each => char.IsLetterOrDigit(each) || each is '-' or '_'));

    public static IReadOnlyList<ManualPage> AllIn(string root) =>
    [
        new("README.md") { Root = root },
        .. from folder in new[] { "src", "tests", "hocon", ".github" }
           from file in Directory.EnumerateFiles(Path.Combine(root, folder), "*.md", SearchOption.AllDirectories)
           let page = At(root, file)
           where !page.Name.Split('/').Intersect(["bin", "obj", "node_modules"]).Any()
           select page,
    ];

    public override string ToString() => Name;

    private static ManualPage At(string root, string file) => new(Path.GetRelativePath(root, file).Replace('\\', '/')) { Root = root };

    [GeneratedRegex(@"^```(\w*) ?([^\n]*)\n(.*?)^```$", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();

    [GeneratedRegex(@"\]\((?![a-z]+://)([^)#]*)#?([^)]*)\)")]
    private static partial Regex Link();
}
