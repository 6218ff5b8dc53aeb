using System.Text.Encodings.Web;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Routing;
using Google.Protobuf;
using Microsoft.AspNetCore.WebUtilities;

namespace ActorCluster.Gateway;

/// <summary>Writes the answers of the JSON gateway as etcd does: without spaces, since scripts search the text.</summary>
internal static class GatewayResponses
{
    /// <summary>HTTP's status for each of gRPC's, by its number.</summary>
    private static readonly int[] Statuses = [200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401];

    /// <summary>Leaves the '+' of base64 as it is. The answer to a transaction is nested deeper than its request.</summary>
    private static readonly JsonSerializerOptions Json =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = JsonText.MaxDepth };

    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    public static string Of(IMessage response, GrpcRoute route)
    {
        var json = JsonSerializer.Serialize(JsonElement.Parse(Formatter.Format(response), new() { MaxDepth = Json.MaxDepth }), Json);
        return route.GivesMany ? $"{{\"result\":{json}}}" : json;
    }

    public static int StatusOf(GrpcException failure) => Statuses[(int)failure.Code];

    public static string OfRefusal(GrpcException failure) =>
        JsonSerializer.Serialize(new { error = failure.Message, code = (int)failure.Code, message = failure.Message }, Json);

    public static string OfBrokenStream(GrpcException failure)
    {
        var (code, phrase) = ((int)failure.Code, ReasonPhrases.GetReasonPhrase(StatusOf(failure)));
        var error = new { code, grpc_code = code, http_code = StatusOf(failure), message = failure.Message, http_status = phrase };
        return JsonSerializer.Serialize(new { error }, Json);
    }
}
