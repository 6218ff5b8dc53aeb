using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Steps;

/// <summary>The input of all attempts of one call. It is converted once, because the code may change the object before a retry.</summary>
internal sealed class StepInput(object? value)
{
    private bool _isConverted;
    private string? _text;

    public object? Value => value;

    /// <param name="converter">The application's converter.</param>
    /// <param name="wrapped">The value in the form in which the SDK converts it.</param>
    public string? TextBy(DataConverter converter, object? wrapped)
    {
        if (!_isConverted)
        {
            _text = converter.Serialize(wrapped);
            _isConverted = true;
        }

        return _text;
    }
}
