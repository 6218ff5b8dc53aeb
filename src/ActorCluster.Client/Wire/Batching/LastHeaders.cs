using Google.Protobuf.Collections;

namespace ActorCluster.Client.Wire.Batching;

/// <summary>
/// The last response headers on a stream. Calls that are answered together mostly have the same ones, which are then sent only once.
/// Each end must pass all responses through its instance, in the order of the stream.
/// </summary>
internal sealed class LastHeaders
{
    private RepeatedField<string> _last = [];

    public void OmitIfRepeated(CallResponse response)
    {
        if (_last.Equals(response.Headers))
        {
            response.RepeatsHeaders = true;
            response.Headers.Clear();
        }
        else
        {
            _last = response.Headers;
        }
    }

    public void Restore(CallResponse response)
    {
        if (response.RepeatsHeaders)
        {
            response.Headers.Add(_last);
        }
        else
        {
            _last = response.Headers;
        }
    }
}
