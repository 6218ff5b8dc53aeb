using System.Text.Json;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Makes an activity's headers the <see cref="EventHeaders.Cause"/> of its code. The SDK runs none of our code in an activity's flow but
/// the converter of its input. So the headers travel as a first line of the input, which the converter takes off.
/// </summary>
internal static class ActivityCause
{
    /// <summary>Random, so that no value of the application begins with it.</summary>
    private static readonly string Mark = $"{Guid.NewGuid():N}";

    public static void PutIntoInput(P.ActivityRequest activity)
    {
        if (HeaderTags.Read(activity.Tags) is { } headers)
        {
            // The SDK removes the brackets around an input before it calls the converter.
            var input = activity.Input ?? "";
            activity.Input = input.Insert(input is ['[', .., ']'] ? 1 : 0, $"{Mark}{JsonSerializer.Serialize(headers)}\n");
        }
    }

    /// <summary>Sets the cause in the caller's flow, if a text has that line. Returns the text without it.</summary>
    public static string? TakeFrom(string? text)
    {
        if (text?.StartsWith(Mark, StringComparison.Ordinal) != true)
        {
            return text;
        }

        var end = text.IndexOf('\n', StringComparison.Ordinal);
        EventHeaders.Cause = JsonSerializer.Deserialize<Dictionary<string, string>>(text[Mark.Length..end]);
        return end + 1 < text.Length ? text[(end + 1)..] : null;
    }
}
