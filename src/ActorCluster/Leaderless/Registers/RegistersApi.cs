using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;
using static ActorCluster.Routing.RouteShapes;

namespace ActorCluster.Registers;

/// <summary><c>/v1/registers/{key}</c>: single keys without a leader. A value travels as the body, as it is.</summary>
internal sealed class RegistersApi(RegisterService registers)
{
    private static readonly QueryParameter Version = new("version", typeof(long));

    /// <summary>A change responds with the value, so it also needs permission to read.</summary>
    public static void Declare(HttpRoutes<RegistersApi> web)
    {
        web.Route("GET", "/v1/registers/{key}", api => api.GetAsync, Local(Needs(KeyAccess.Read, "+registers/{key}")), Audited.No,
            new("getRegister", "Reads a register", typeof(RegisterReply)) { Failure = typeof(RegisterError) });
        web.Route("PUT", "/v1/registers/{key}", api => api.SetAsync, Local(Needs(KeyAccess.ReadWrite, "+registers/{key}")), Audited.No,
            new("setRegister", "Writes a register; the body is its value", typeof(RegisterReply), typeof(byte[]))
            {
                Query = [Version],
                IsBodyOptional = true,
                Failure = typeof(RegisterError),
            });
        web.Route("DELETE", "/v1/registers/{key}", api => api.DeleteAsync, Local(Needs(KeyAccess.ReadWrite, "+registers/{key}")),
            Audited.No,
            new("deleteRegister", "Deletes a register", typeof(RegisterReply)) { Query = [Version], Failure = typeof(RegisterError) });
    }

    public async Task GetAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context);
        var key = KeyOf(context);
        await WriteAsync(context, key, await registers.GetAsync(key, context.RequestAborted), isWrite: false);
    }

    public async Task SetAsync(HttpContext context)
    {
        var (key, version) = (KeyOf(context), VersionOf(context));
        JsonBodies.RefusePacked(context.Request);
        var value = (await RequestBodies.ReadAsync(context)).ToArray();
        await WriteAsync(context, key, await registers.SetAsync(key, value, version, context.RequestAborted), isWrite: true);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        var key = KeyOf(context);
        var answer = await registers.DeleteAsync(key, VersionOf(context), context.RequestAborted);
        await WriteAsync(context, key, answer, isWrite: true);
    }

    private static string KeyOf(HttpContext context) => context.NameInPath("key");

    private static long? VersionOf(HttpContext context)
    {
        QueryParameters.AllowOnly(context, "version");
        if (!context.Request.Query.TryGetValue("version", out var text))
        {
            return null;
        }

        return long.TryParse(text.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version
            : throw new BadRequestException($"the query parameter version is '{text}'; give a whole number, 0 for a register that must not exist");
    }

    private static Task WriteAsync(HttpContext context, string key, RegisterAnswer answer, bool isWrite)
    {
        if (answer.Failure is { } failure)
        {
            return HttpReplies.FailAsync(context, failure);
        }

        var (text, base64) = TextOf(answer.Value);
        var proof = answer.Proof;
        if (isWrite && !answer.Written && answer.Value is not null)
        {
            var error = $"register {key} has version {answer.Version}: nothing was written";
            return HttpReplies.WriteAsync(context, new { error, code = "conflict", key, version = answer.Version, value = text, base64, proof }, StatusCodes.Status409Conflict);
        }

        if (!answer.Written && answer.Value is null)
        {
            var error = isWrite ? $"register {key} does not exist: nothing was written" : $"register {key} does not exist";
            return HttpReplies.WriteAsync(context, new { error, code = "not_found", key, version = 0, proof }, StatusCodes.Status404NotFound);
        }

        return isWrite
            ? HttpReplies.WriteAsync(context, new { key, version = answer.Version, proof })
            : HttpReplies.WriteAsync(context, new { key, version = answer.Version, value = text, base64, proof });
    }

    /// <summary>As a text where it is one, otherwise in base64.</summary>
    private static (string? Text, string? Base64) TextOf(ReadOnlyMemory<byte>? value) => value switch
    {
        null => (null, null),
        { } bytes when Utf8.IsValid(bytes.Span) => (Encoding.UTF8.GetString(bytes.Span), null),
        { } bytes => (null, Convert.ToBase64String(bytes.Span)),
    };
}
