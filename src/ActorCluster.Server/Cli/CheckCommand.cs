using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using ActorCluster.Core.Histories;
using ActorCluster.Server.Linearizability;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster check history FILE</c>.</summary>
internal static class CheckCommand
{
    public static Command Create() => new("check", "Checks what a cluster has promised") { History() };

    private static Command History()
    {
        var file = new Argument<string>("file") { Description = "Recorded operations, a line of JSON each; 'load --history' writes them" };
        var command = new Command("history", "Checks that recorded operations are linearizable, and that each read met its level") { file };
        return command.Running((parsed, _) => RunAsync(parsed.GetValue(file)!));
    }

    private static async Task<int> RunAsync(string path)
    {
        if (!File.Exists(path)) throw new FormatException($"there is no file {path}");
        var operations = await ReadAsync(path);
        var clock = Stopwatch.StartNew();
        var verdict = HistoryCheck.Judge(operations);
        var keys = operations.Select(operation => operation.Key).Distinct().Count();
        Stdio.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"""
            {operations.Count} operations on {keys} keys: {Count(operations, OperationOutcome.Ok)} answered, {Count(operations, OperationOutcome.Failed)} refused, {Count(operations, OperationOutcome.Unknown)} unknown; {operations.Count(operation => !operation.IsLinearizable)} reads that promise less than linearizability; judged in {clock.Elapsed.TotalSeconds:F2} s
            """));
        foreach (var key in verdict.Undecided) Stdio.Out.WriteLine($"undecided: the operations on {key} can be ordered in too many ways");
        foreach (var violation in verdict.Violations) Print(violation, operations.Min(operation => operation.Start));
        Stdio.Out.WriteLine(verdict.Holds ? "every promise was kept" : $"{verdict.Violations.Count} promises were broken");
        return verdict.Holds ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private static async Task<List<RecordedOperation>> ReadAsync(string path)
    {
        List<RecordedOperation> operations = [];
        try
        {
            await using var file = File.OpenRead(path);
            await foreach (var (number, text) in InputLines.NumberedAsync(file, CancellationToken.None)) operations.Add(HistoryLine.Read(text, number));
            return operations;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new FormatException($"{path} cannot be read: {e.Message}", e);
        }
    }

    private static int Count(List<RecordedOperation> operations, OperationOutcome outcome) => operations.Count(operation => operation.Outcome == outcome);

    private static void Print(Violation violation, Moment begin)
    {
        Stdio.Out.WriteLine($"\nbroken: {violation.What}");
        foreach (var operation in violation.Operations) Stdio.Out.WriteLine("  " + HistoryText.Of(operation, begin));
    }
}
