using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>A source file's syntax. Parsing and walking the repository takes seconds, so all tests share the result.</summary>
internal sealed class ParsedFile(string path, string code)
{
    private static readonly ConcurrentDictionary<string, Lazy<ParsedFile>> Known = [];

    public SyntaxTree Tree { get; } = CSharpSyntaxTree.ParseText(code, new(documentationMode: DocumentationMode.None), path);

    public List<SyntaxNode> Nodes => field ??= [.. Tree.GetRoot().DescendantNodes()];

    public ILookup<string, SimpleNameSyntax> Names => field ??= Nodes.OfType<SimpleNameSyntax>().ToLookup(name => name.Identifier.Text);

    /// <summary>The files of a folder and below. Their paths begin at the repository's root.</summary>
    public static IEnumerable<ParsedFile> AllIn(string folder) =>
        Repository.SourcesOf(folder).Select(file => Known.GetOrAdd(Path.GetFullPath(file), full => new(() => Read(full))).Value);

    private static ParsedFile Read(string file) =>
        new(Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'), File.ReadAllText(file));
}
