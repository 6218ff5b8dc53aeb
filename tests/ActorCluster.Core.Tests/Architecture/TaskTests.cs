using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>The exception of a dropped task is lost. A node awaits each task, pipes it to an actor, or observes it.</summary>
public sealed class TaskTests
{
    /// <summary>These methods of Akka.NET's actors return nothing.</summary>
    private static readonly string[] NoTasks = ["DeferAsync", "PersistAsync", "PersistAllAsync"];

    [Fact]
    public void No_task_is_dropped_unobserved()
    {
        var dropped = from file in Repository.SourcesOf("src/ActorCluster").Concat(Repository.SourcesOf("src/ActorCluster.Kafka"))
                      from node in DroppedIn(File.ReadAllText(file))
                      select $"{Path.GetRelativePath(Repository.Root, file)}:{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}";
        var places = string.Join('\n', dropped);
        Assert.True(places.Length == 0, $"Declare a background task, or call Observe:\n{places}");
    }

    [Theory]
    [InlineData("void M() { _ = SendAsync(); }", true)]
    [InlineData("void M() { _ = serve(call); }", true)]
    [InlineData("void M() { _ = peer?.SendAsync(); }", true)]
    [InlineData("void M() { _ = isUp ? SendAsync() : null; }", true)]
    [InlineData("void M() { Task.Run(Send); }", true)]
    [InlineData("void M() { task.ContinueWith(Send); }", true)]
    [InlineData("void M() => SendAsync<int>();", true)]
    [InlineData("async void M() { }", true)]
    [InlineData("void M() { async void Local() { } }", true)]
    [InlineData("void M() { SendAsync().Observe(\"sending\"); }", false)]
    [InlineData("void M() { _ = SendAsync().PipeTo(Self); }", false)]
    [InlineData("void M() { _ = isUp ? set.Add(1) : set.Remove(1); checkup.Run(); }", false)]
    [InlineData("async Task M() { await SendAsync(); _ = await ReadAsync(); }", false)]
    [InlineData("Task M() => SendAsync();", false)]
    public void A_dropped_task_is_found(string member, bool isDropped) =>
        Assert.Equal(isDropped, DroppedIn($"class C {{ {member} }}").Any());

    private static IEnumerable<SyntaxNode> DroppedIn(string code) =>
        CSharpSyntaxTree.ParseText(code).GetRoot().DescendantNodes().Where(node => node switch
        {
            // The actor system keeps the task of Terminate, as WhenTerminated.
            AssignmentExpressionSyntax { Left: IdentifierNameSyntax { Identifier.Text: "_" }, Right: var value } =>
                value is InvocationExpressionSyntax call ? NameOf(call) is not ("PipeTo" or "Terminate") : IsTask(value),
            ExpressionStatementSyntax statement => IsTask(statement.Expression),
            MethodDeclarationSyntax method => IsDroppedBy(method.ReturnType, method.Modifiers, method.ExpressionBody),
            LocalFunctionStatementSyntax local => IsDroppedBy(local.ReturnType, local.Modifiers, local.ExpressionBody),
            _ => false,
        });

    private static bool IsDroppedBy(TypeSyntax result, SyntaxTokenList modifiers, ArrowExpressionClauseSyntax? body) =>
        result.ToString() == "void" && (modifiers.Any(SyntaxKind.AsyncKeyword) || IsTask(body?.Expression));

    private static bool IsTask(ExpressionSyntax? expression) => expression switch
    {
        InvocationExpressionSyntax { Expression: GenericNameSyntax { Identifier.Text: "ReceiveAsync" } } => false,
        InvocationExpressionSyntax call when NoTasks.Contains(NameOf(call)) => false,
        InvocationExpressionSyntax call => NameOf(call).EndsWith("Async", StringComparison.Ordinal) || NameOf(call) == "ContinueWith"
            || call.Expression.ToString() is "Task.Run" or "Task.Factory.StartNew" or "Task.WhenAll",
        ConditionalAccessExpressionSyntax access => IsTask(access.WhenNotNull),
        ConditionalExpressionSyntax choice => IsTask(choice.WhenTrue) || IsTask(choice.WhenFalse),
        SwitchExpressionSyntax choice => choice.Arms.Any(arm => IsTask(arm.Expression)),
        _ => false,
    };

    private static string NameOf(InvocationExpressionSyntax call) => call.Expression switch
    {
        MemberAccessExpressionSyntax member => member.Name.Identifier.Text,
        MemberBindingExpressionSyntax member => member.Name.Identifier.Text,
        SimpleNameSyntax name => name.Identifier.Text,
        _ => "",
    };
}
