using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Events.Routes;

/// <summary>Reads a topic as the lines of an export.</summary>
internal sealed class ExportApi(IReplica replica, EventSettings limits)
{
    public static void Declare(HttpRoutes<ExportApi> web) =>
        web.Strict("GET", "/v1/topics/{topic}/export", api => api.ReadAsync, Needs(KeyAccess.Read, "+topics/{topic}"), Audited.No,
            new("exportEvents", "Reads a page of events with all that an import needs", typeof(ExportReply))
            {
                Query = [new("from", typeof(long)) { Description = "The nextOffset of the page before" }],
                IsRead = true,
            });

    public async Task ReadAsync(HttpContext context)
    {
        var query = new ExportQuery(context.Topic(), context.QueryNumber("from") ?? 0, limits.MaxFetchEvents, limits.MaxFetchBytes);
        var answer = await replica.ReadAsync(query, HttpReads.LevelOf(context), context.RequestAborted);
        if (answer.Rejection is { } refused)
        {
            throw new CommandFailedException(Failures.Of(refused));
        }

        var page = (ExportPage)answer.Result!;
        ReadHeaders.Prove(context.Response.Headers, answer);
        var reply = new ExportReply(page.Events.Select(each => new ExportLine(each)), page.NextOffset, page.LastOffset);
        await HttpReads.WriteAsync(context, answer, reply);
    }
}

internal sealed record ExportReply(IEnumerable<ExportLine> Events, long NextOffset, long LastOffset);

[JsonConverter(typeof(Converter))]
[DescribedAs(typeof(RouteShapes.ExportedEvent))]
internal sealed record ExportLine(ExportedEvent Event)
{
    internal sealed class Converter : JsonConverter<ExportLine>
    {
        public override ExportLine Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, ExportLine value, JsonSerializerOptions options) =>
            EventJson.Write(writer, value.Event);
    }
}
