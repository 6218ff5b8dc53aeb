using System.Globalization;
using System.Text.Json;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Sagas;

/// <summary>Prints a saga with its history.</summary>
internal static class SagaPrinter
{
    private const int LongestAnswer = 100;

    /// <summary>What users and services wrote, with nothing in it that a terminal obeys.</summary>
    internal static string Text(JsonElement json, string name) => PlainText.OneLine(json.GetProperty(name).ToString());

    /// <summary>A time in UTC; with its date, unless the whole history is of today.</summary>
    internal static string Time(DateTimeOffset at, DateTimeOffset first, DateTimeOffset now) =>
        at.ToString(first.UtcDateTime.Date == now.UtcDateTime.Date ? "HH:mm:ss.fff" : "yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    private static DateTimeOffset TimeOf(JsonElement entry) =>
        DateTimeOffset.FromUnixTimeMilliseconds(entry.GetProperty("atUnixMs").GetInt64());

    /// <summary>One of the steps that a saga is at, as a line.</summary>
    private static string NextOf(JsonElement next, DateTimeOffset now)
    {
        var due = DateTimeOffset.FromUnixTimeMilliseconds(next.GetProperty("dueUnixMs").GetInt64());
        var (step, time) = (Text(next, "step"), $"{Time(due, due, now)} UTC");
        var call = $"{DirectionOf(next)} of {step}, attempt {Text(next, "attempt")}";
        return Text(next, "waiting") switch
        {
            "" => due > now ? $"next: {call}, at {time}" : $"now: {call}",
            "start" => $"next: it begins at {time}",
            "limit" => "next: it begins when its definition's limits allow",
            "timer" => $"next: {step} sleeps until {time}",
            "person" => $"next: {step} is stuck",
            var kind => $"next: {step} waits for {kind} {Text(next, "subject")}{(due > DateTimeOffset.UnixEpoch ? $", until {time}" : "")}",
        };
    }

    private static string DirectionOf(JsonElement entry) => entry.GetProperty("compensating").GetBoolean() ? "compensation" : "action";

    /// <summary>What went wrong in an attempt, or else the beginning of its output.</summary>
    private static string AnswerOf(JsonElement saga, JsonElement entry)
    {
        if ((Text(entry, "error"), Text(entry, "outcome"), DirectionOf(entry)) is not ("", "succeeded", "action"))
        {
            return Text(entry, "error");
        }

        var output = Text(saga.GetProperty("outputs"), entry.GetProperty("step").GetString()!);
        var shown = string.Concat(output.EnumerateRunes().Take(LongestAnswer));
        return shown.Length < output.Length ? $"{shown}…" : output;
    }

    internal static void Print(JsonElement saga)
    {
        Stdio.Out.WriteLine($"{Text(saga, "id")}  {Text(saga, "definition")}  {Text(saga, "status")}");
        if (saga.TryGetProperty("stuck", out _))
        {
            Stdio.Out.WriteLine($"stuck at {Text(saga, "stuck")}");
        }

        if (saga.TryGetProperty("version", out var version) && version.GetInt32() > 1)
        {
            Stdio.Out.WriteLine($"version {version}");
        }

        if (saga.TryGetProperty("parent", out _))
        {
            Stdio.Out.WriteLine($"child of {Text(saga, "parent")}");
        }

        foreach (var next in saga.TryGetProperty("next", out var all) ? all.EnumerateArray().ToArray() : [])
        {
            Stdio.Out.WriteLine(NextOf(next, DateTimeOffset.UtcNow));
        }

        JsonElement[] history = [.. saga.GetProperty("history").EnumerateArray()];
        Tables.Print(["at", "step", "direction", "attempt", "outcome", "answer"], history, CellsOf, wrapsLast: true);

        string[] CellsOf(JsonElement entry) =>
        [
            Time(TimeOf(entry), TimeOf(history[0]), DateTimeOffset.UtcNow), Text(entry, "step"), DirectionOf(entry),
            Text(entry, "attempt"), Text(entry, "outcome"), AnswerOf(saga, entry),
        ];
    }
}
