using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>
/// Holds every C# file to the style of .editorconfig. older-style.txt names the files that were written before it, each with the rules
/// that it breaks. That list only gets shorter.
/// </summary>
public sealed class StyleTests
{
    public const string ListFile = "tests/ActorCluster.Core.Tests/Architecture/older-style.txt";

    private const int MaxLineLength = 140;

    private static readonly Lazy<List<(string File, string Rule, int Line)>> Breaches = new(() =>
    [
        .. from file in ParsedFile.AllIn("src").Concat(ParsedFile.AllIn("tests"))
           from breach in BreachesIn(file)
           select (file.Tree.FilePath, breach.Rule, breach.Line),
    ]);

    private readonly HashSet<(string File, string Rule)> _excused =
    [
        .. from line in File.ReadLines(Path.Combine(Repository.Root, ListFile))
           let words = line.Split(' ')
           from rule in words.Skip(1)
           select (words[0], rule),
    ];

    [Fact]
    public void New_and_rebuilt_files_have_short_lines_braces_and_underscores_before_private_fields() =>
        AssertNone(Breaches.Value.Where(each => !_excused.Contains((each.File, each.Rule))), "breaks the style");

    [Fact]
    public void A_file_is_excused_only_from_rules_that_it_still_breaks() =>
        AssertNone(_excused.Except(Breaches.Value.Select(each => (each.File, each.Rule))), $"can be removed from {ListFile}");

    [Theory]
    [InlineData("if (a) { } else if (b) { } else { }", "")]
    [InlineData("if (a)\n    return;", "braces")]
    [InlineData("if (a) { } else return;", "braces")]
    [InlineData("while (a) b();", "braces")]
    [InlineData("using (a) using (b) { }", "")]
    [InlineData("class C { private int _a; private static int B; private const int D = 1; public int E; }", "")]
    [InlineData("class C { int a; }", "fields")]
    [InlineData("// WIDE", "lines")]
    public void Each_rule_finds_its_breach(string code, string rules) => Assert.Equal(
        rules, string.Join(' ', BreachesIn(new("", code.Replace("WIDE", new string('x', MaxLineLength - 2)))).Select(each => each.Rule)));

    private static void AssertNone<T>(IEnumerable<T> found, string problem) =>
        Assert.True(!found.Any(), string.Join('\n', found.Select(each => $"{each} {problem}")));

    private static IEnumerable<(string Rule, int Line)> BreachesIn(ParsedFile file)
    {
        var tree = file.Tree;
        var lines = tree.GetText().Lines;
        var nodes = from node in file.Nodes
                    let rule = LacksBraces(node) ? "braces" : LacksUnderscore(node) ? "fields" : null
                    where rule is not null
                    select (rule, lines.IndexOf(node.SpanStart) + 1);

        // A line of a raw string cannot be wrapped without changing the string.
        return lines.Where(line => line.Span.Length > MaxLineLength && !IsInRawString(tree.GetRoot().FindToken(line.End - 1), line.Start))
            .Select(line => ("lines", line.LineNumber + 1)).Concat(nodes);
    }

    private static bool IsInRawString(SyntaxToken token, int lineStart) => token.Parent!.AncestorsAndSelf()
        .Any(node => node is LiteralExpressionSyntax or InterpolatedStringExpressionSyntax && node.SpanStart < lineStart);

    private static bool LacksBraces(SyntaxNode node) => node is StatementSyntax and not BlockSyntax && node.Parent switch
    {
        ElseClauseSyntax => node is not IfStatementSyntax,
        UsingStatementSyntax => node is not UsingStatementSyntax,
        IfStatementSyntax or CommonForEachStatementSyntax or ForStatementSyntax => true,
        WhileStatementSyntax or DoStatementSyntax or LockStatementSyntax => true,
        _ => false,
    };

    private static bool LacksUnderscore(SyntaxNode node) => node is FieldDeclarationSyntax field
        && field.Modifiers.All(word => word.Text is "private" or "readonly" or "volatile")
        && field.Declaration.Variables.Any(variable => !variable.Identifier.Text.StartsWith('_'));
}
