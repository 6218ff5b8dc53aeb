using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>PUT replaces all options of a topic or group, and PATCH changes those that its body names.</summary>
internal static class OptionRequests
{
    public static async Task ApplyAsync(
        HttpContext context, GroupCalls calls, TopicChange change, JsonElement body, params string[] doubts)
    {
        var given = OptionResets.NamedIn(body);
        var (isNew, warnings) = HttpMethods.IsPatch(context.Request.Method)
            ? ((await calls.ChangeAsync(Only(change, given), context.RequestAborted)).IsNew, new List<string>())
            : await calls.ReplaceOptionsAsync(change, given, context.RequestAborted);
        var reply = new ConfiguredReply(isNew, doubts.Concat(warnings).ForReply());
        await HttpReplies.WriteAsync(context, reply, isNew ? StatusCodes.Status201Created : StatusCodes.Status200OK);
    }

    /// <summary>Whether a body sets nothing but <c>"blockKey": true</c>.</summary>
    public static bool OnlyBlocksKeys(JsonElement body) => body.ValueKind == JsonValueKind.Object
        && body.EnumerateObject().Where(option => option.Value.ValueKind != JsonValueKind.Null).ToList() is [var only]
        && only.NameEquals("blockKey") && only.Value.ValueKind == JsonValueKind.True;

    private static TopicChange Only(TopicChange change, ChangedOptions given) =>
        change is ConfigureTopic topic ? topic with { Only = given } : (ConfigureGroup)change with { Only = given };
}
