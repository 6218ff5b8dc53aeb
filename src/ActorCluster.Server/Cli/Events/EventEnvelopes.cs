using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Topics.Files;
using CloudEventJson = ActorCluster.Events.CloudEventJson;

namespace ActorCluster.Server.Cli.Events;

/// <summary>The input of <c>publish --envelope</c>: events with their own keys and types, as <c>subscribe</c> prints them.</summary>
internal static class EventEnvelopes
{
    /// <param name="text">The envelope.</param>
    /// <param name="number">Which event of the input it is, from 1.</param>
    /// <param name="defaults">Has the fields that the envelope lacks.</param>
    /// <exception cref="FormatException">The text is no envelope.</exception>
    public static NewEvent Read(string text, long number, NewEvent defaults)
    {
        try
        {
            return Read(JsonElement.Parse(text, new() { MaxDepth = JsonText.MaxDepth }), defaults);
        }
        catch (Exception cause) when (cause is JsonException or FormatException or InvalidOperationException)
        {
            var syntax = JsonText.ProblemIn(Encoding.UTF8.GetBytes(text), JsonText.MaxDepth);
            var why = syntax is null ? PlainText.OneLine(cause.Message) : $"it is not JSON: {syntax}";
            throw new FormatException($"--envelope: event {number} is refused: {why}", cause);
        }
    }

    private static NewEvent Read(JsonElement json, NewEvent defaults)
    {
        var read = EventEnvelope.Read(json, defaults);

        // An earlier release printed its data as base64 without saying so, and the copy would take that text for the content.
        return read.IsBinary || CloudEventJson.IsJson(read.Headers?.GetValueOrDefault(CloudEventJson.ContentTypeHeader))
            ? read
            : throw new FormatException("it is a CloudEvent whose data is not JSON: read and post it as a CloudEvent over HTTP");
    }
}
