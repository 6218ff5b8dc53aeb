using ActorCluster.Access;
using ActorCluster.Admission;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Services;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Services;

/// <summary>
/// Shows the cluster's log format, and lets a service ask for that of its own release. That takes only a login, because a service
/// of a named space may lack every permission in the default one. An operator who wants the last word holds the format.
/// </summary>
internal sealed class FormatApi(FormatGate formats)
{
    public static void Declare(HttpRoutes<FormatApi> web)
    {
        web.Strict("GET", FormatStatus.Path, api => api.ShowAsync, Local(AnyUser), Audited.No,
            new("getFormat", "Shows the log format, and so to which release the data can return", typeof(FormatStatus)));
        web.Strict("PUT", FormatStatus.Path, api => api.RequestAsync, Local(AnyUser), Audited.No,
            new("requestFormat", "Asks the members to agree on a log format for a service", typeof(FormatStatus), typeof(FormatRequest)));
    }

    private async Task ShowAsync(HttpContext context) => await HttpReplies.WriteAsync(context, await formats.ReadStatusAsync());

    /// <summary>If the members cannot agree, the response names those that prevent it. The gate writes the audit record.</summary>
    private async Task RequestAsync(HttpContext context)
    {
        var asked = await context.BodyAsync<FormatRequest>();
        if (ServiceOperation.CheckName(asked.Service) is { } invalid)
        {
            throw new BadRequestException(invalid.Message);
        }

        if (asked.Format is < 1 or > LogFormat.Known)
        {
            throw new BadRequestException($"this node knows the log formats 1 to {LogFormat.Known}");
        }

        var need = ServiceLog.NeedOf(asked.Service, RequestAudit.CallerOf(context));
        var isAgreed = await formats.RequireAsync(asked.Format, need, context.RequestAborted) is null;
        var status = formats.Status;

        // The node's view may not show the agreement yet.
        await HttpReplies.WriteAsync(context, isAgreed ? status with { Format = Math.Max(status.Format, asked.Format) } : status);
    }
}
