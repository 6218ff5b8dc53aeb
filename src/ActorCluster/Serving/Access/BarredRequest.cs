using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>
/// Marks a request whose caller may not use the space that it asks for. The default replica's guard refuses it in the form that its route
/// needs. So it wakes no space, and the response is the same whether the space exists or not.
/// </summary>
internal sealed class BarredRequest(AccessRefusedException refusal)
{
    private AccessRefusedException Refusal => refusal;

    public static void Mark(HttpContext context, AccessRefusedException refusal) => context.Features.Set(new BarredRequest(refusal));

    /// <summary>Bars the gRPC call that the JSON gateway makes for a barred request.</summary>
    public static void PassOn(HttpContext request, HttpContext call)
    {
        call.Features.Set(request.Features.Get<BarredRequest>());
        call.Features.Set(request.Features.Get<Login>());
    }

    public static bool Is(HttpContext context) => context.Features.Get<BarredRequest>() is not null;

    /// <exception cref="AccessRefusedException">The request is barred.</exception>
    public static void ThrowIfIs(HttpContext context)
    {
        if (context.Features.Get<BarredRequest>() is { } barred)
        {
            throw barred.Refusal;
        }
    }
}
